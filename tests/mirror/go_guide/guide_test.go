// ../go_guide_test.py puts this file and the guide's blocks beside the example's store.
package shop

import (
	"context"
	"database/sql"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	_ "github.com/lib/pq"

	"rollcall"
)

// The driver reads its variables only when it connects, so opening cannot fail.
var database, _ = sql.Open("postgres", "")

func testDB(*testing.T) *sql.DB { return database }

func testMirror(t *testing.T) rollcall.LoginsMirror {
	mirror, err := NewMirror(testDB(t), rollcall.PostgreSQL)
	if err != nil {
		t.Fatal(err)
	}
	return mirror
}

func signUp(email string) (id string, err error) {
	query := "INSERT INTO logins (email, password_digest) VALUES (lower($1), 'known') RETURNING id"
	err = database.QueryRow(query, email).Scan(&id)
	return id, err
}

func signsIn(id string) (succeeds bool, err error) {
	err = database.QueryRow("SELECT password_digest = 'known' FROM logins WHERE id = $1", id).Scan(&succeeds)
	return succeeds, err
}

type storedInvitation struct {
	Org, Email       string
	Expires          time.Time
	Guest, Confirmed bool
}

func connect(t *testing.T, org string) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	Connect(response, httptest.NewRequest("POST", "/connect", nil), testMirror(t), org)
	return response
}

func TestSetupLink(t *testing.T) {
	response := connect(t, "maple")
	if response.Code != http.StatusSeeOther || !strings.HasPrefix(response.Header().Get("Location"), "http") {
		t.Fatalf("status %d, body %q", response.Code, response.Body)
	}
}

func TestARefusalOfConnectShowsItsMessage(t *testing.T) {
	response := connect(t, "used")
	if response.Code != http.StatusConflict || !strings.Contains(response.Body.String(), "delete the directory") {
		t.Fatalf("status %d, body %q", response.Code, response.Body)
	}
}

func TestAFailureOfConnectRedirectsNobody(t *testing.T) {
	if response := connect(t, "no valid name"); response.Code < http.StatusBadRequest {
		t.Fatalf("status %d, body %q", response.Code, response.Body)
	}
}

func TestAGuestAcceptsOnce(t *testing.T) {
	connect(t, "elm")
	invitation := storedInvitation{Org: "elm", Email: "gil@other.example", Expires: time.Now().Add(time.Hour), Guest: true}
	for _, want := range []rollcall.Refusal{"", rollcall.RefusalMember} {
		result, err := accept(context.Background(), testMirror(t), invitation)
		if err != nil || result.Refusal != want || (result.Login != "") != (want == "") {
			t.Fatalf("result %+v, error %v", result, err)
		}
	}
}

// TestReconcile runs until it is killed.
func TestReconcile(t *testing.T) {
	Reconcile(context.Background(), testMirror(t))
}

// TestReconcileInParts runs until it is killed.
func TestReconcileInParts(t *testing.T) {
	for part := uint32(1); part < 4; part++ {
		go reconcilePart(context.Background(), testMirror(t), part)
	}
	reconcilePart(context.Background(), testMirror(t), 0)
}
