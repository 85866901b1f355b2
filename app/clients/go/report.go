package rollcall

import (
	"cmp"
	"context"
	"log"
	"net/http"
	"strings"
	"time"
)

// An outcome holds the fields of a report that a run sends.
type outcome struct {
	Connected bool
	Sequence  int64
	Remaining int
	Unmanaged int
}

// A report is an answer of /report.
type report struct {
	outcome
	roll
	Newest   *int64 // The sequence number of the directory's newest event, or nil if it is unknown.
	Received time.Time
	Status   int    // The status of an answer that has no report.
	Type     string // The type and the detail of that answer's problem.
	Detail   string
	date     time.Time // The answer's header Date, or the zero time.
}

// isOtherApplication checks whether Rollcall has refused a report because it keeps another application's.
func (r report) isOtherApplication() bool {
	return r.Status == http.StatusConflict && strings.HasSuffix(r.Type, "/other-application")
}

// impatient returns a copy with a fifth of the timeout. A run uses the copy for requests to /report, so that a slow
// answer does not delay the removal of leavers for long.
func (m Mirror) impatient() Mirror {
	m.Timeout = cmp.Or(m.Timeout, defaultTimeout) / 5
	return m
}

// Rule 16: requestReport reads or writes the report of removals, unless NoReport is set. It logs a failure
// whose status is not tolerated, and always the refusal that means that another application reports.
func (m Mirror) requestReport(ctx context.Context, method, org string, body map[string]any, tolerated ...int) report {
	if m.NoReport {
		return report{}
	}
	var answer report
	if err := m.request(ctx, method, pathOf(org)+"/report", body, &answer, tolerated...); err != nil {
		log.Print(err)
		return report{}
	}
	if answer.isOtherApplication() {
		log.Printf("rollcall: %s %s/report: status %d %s", method, pathOf(org), answer.Status, answer.Detail)
	}
	return answer
}

// Rule 16: confirm tells Rollcall whether leavers lost access, and who is kept out. It sends nothing if the report is
// unchanged, if another run has changed this customer's links meanwhile, or if this run's earlier report has failed.
func (r *run) confirm(ctx context.Context, outsiders roll) error {
	if r.lastReport.Newest == nil {
		return nil
	}
	counts := outcome{true, *r.lastReport.Newest, r.remaining.Totals[reasonStillMember], len(r.status.Unmanaged)}
	listed := outsiders.withLeavers(r.remaining)
	if r.lastReport.outcome == counts && r.lastReport.equals(listed) {
		return nil
	}
	known, err := r.readCustomer(ctx, r.org)
	if err != nil || known != r.customer {
		return err
	}
	body := map[string]any{
		"connected": true, "sequence": counts.Sequence, "remaining": counts.Remaining, "unmanaged": counts.Unmanaged,
		"people": listed.People, "totals": listed.Totals,
	}
	r.lastReport.outcome, r.lastReport.roll = counts, listed
	// The answer is 409 if another run has sent a newer report.
	if r.impatient().requestReport(ctx, "PUT", r.org, body, http.StatusConflict).Status != http.StatusNoContent {
		r.lastReport = report{}
	}
	// If the customer was disconnected meanwhile, report the disconnection again, because the request above may have
	// marked the customer as connected.
	if known, err = r.readCustomer(ctx, r.org); err == nil && known.directory == "" {
		return r.reportDisconnection(ctx, r.org)
	}
	return err
}

// Rule 16: reportDisconnection stores the time of the call, and then tells Rollcall. If that request is lost, a later
// run repeats it.
func (m Mirror) reportDisconnection(ctx context.Context, org string) error {
	if m.NoReport {
		return nil
	}
	calledMs, err := m.nowMs(ctx)
	if err != nil {
		return err
	}
	query := m.Dialect.Bind("UPDATE rollcall_directories SET revision = ? WHERE customer = ? AND directory = ''")
	if _, err := m.DB.ExecContext(ctx, query, -calledMs, org); err != nil {
		return err
	}
	m.sendDisconnection(ctx, org, calledMs)
	return nil
}

// Rule 16: repeatDisconnection repeats a disconnection that Rollcall has not acknowledged. If Rollcall has a newer
// report, the customer's row may come from a backup, and repeating the call would silence a true alarm.
func (m Mirror) repeatDisconnection(ctx context.Context, org string, known customer) {
	calledMs := -known.revision
	if known.directory != "" || calledMs <= 0 || m.NoReport {
		return
	}
	askedMs, err := m.nowMs(ctx)
	if err != nil {
		log.Printf("rollcall: %s: %v", org, err)
		return
	}
	stored := m.requestReport(ctx, "GET", org, nil, http.StatusNotFound) // The directory may have been deleted.
	answeredMs, err := m.nowMs(ctx)
	if err != nil {
		log.Printf("rollcall: %s: %v", org, err)
		return
	}
	receivedMs := stored.Received.UnixMilli() - skewMs(stored.date, askedMs, answeredMs)
	isNewer := calledMs < receivedMs && receivedMs <= answeredMs
	if stored.Status == http.StatusNotFound || isNewer {
		m.settleDisconnection(ctx, org, calledMs)
	} else if stored.Newest != nil {
		m.sendDisconnection(ctx, org, calledMs)
	}
}

// Rule 16: skewMs returns the most by which Rollcall's clock can be ahead of the database's, or 0 if they may agree.
// The date is an answer's header, which has whole seconds.
func skewMs(date time.Time, askedMs, answeredMs int64) int64 {
	most := date.UnixMilli() + 1000 - askedMs
	if date.IsZero() || (date.UnixMilli() <= answeredMs && most >= 0) {
		return 0
	}
	return most
}

// Rule 16: if Rollcall keeps another application's report, it would refuse each repetition too. So sendDisconnection
// counts that answer as delivered.
func (m Mirror) sendDisconnection(ctx context.Context, org string, calledMs int64) {
	body := map[string]any{"connected": false}
	answer := m.requestReport(ctx, "PUT", org, body, http.StatusNotFound, http.StatusConflict)
	if answer.Status == http.StatusNoContent || answer.isOtherApplication() {
		m.settleDisconnection(ctx, org, calledMs)
	}
}
