package rollcall

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"time"
)

// Rule 10: attempt runs a step, and only logs a failure, so that the other steps still run. The result is false
// if the step is left to the next run.
func (r *run) attempt(ctx context.Context, s step) bool {
	if r.status.Overtaken || (r.isJoining(s) && r.DomainsUnknown) {
		return false
	}
	start := time.Now()
	err := r.commit(ctx, s)
	switch {
	case errors.Is(err, errRetired):
		return r.replaceLogin(ctx, s)
	case errors.Is(err, errDeclined):
		if s.action != actionRename {
			r.status.Waiting = append(r.status.Waiting, *s.person)
		}
		return true
	case errors.Is(err, errOvertaken):
		r.status.Overtaken = true
	case err != nil:
		if isLockTimeout(err) {
			r.timeLost += time.Since(start)
		}
		log.Printf("rollcall: %s: %s of login %q, user %q: %v", r.org, s.action, s.login, s.link.ID, err)
	}
	return err == nil
}

// Rule 10: commit runs the callbacks and saves the link in one transaction, so that a crash cannot separate the
// two.
func (r *run) commit(ctx context.Context, s step) error {
	tx, end, err := r.beginLimited(ctx, lockPatience-r.timeLost)
	if err != nil {
		return err
	}
	defer end()
	if err := r.advance(ctx, tx); err != nil {
		return err
	}
	if s.action == actionCreate {
		s.login, err = r.newLogin(ctx, tx, *s.person)
	} else if r.isJoining(s) {
		err = r.requireLogin(ctx, tx, s.login)
	}
	if err != nil {
		return err
	}
	if s.action == actionRename {
		err = r.callbacks.repeatRename(ctx, tx, r.org, s.login, *s.person, r.VerifiedDomains)
	} else if s.action != actionLink {
		err = r.callbacks.changed(ctx, tx, r.org, s.login, s.person, r.VerifiedDomains)
	}
	if err != nil {
		return err
	}
	if s.link, err = r.linkAfter(ctx, tx, s); err != nil {
		return err
	}
	if err := r.saveLink(ctx, tx, s.login, s.link); err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	r.revision++
	r.saved[s.login] = s.link
	return nil
}

// Rule 8: newLogin calls `create`, and returns the new member's login. It rejects the login of a current or former
// member of this customer, because that login belongs to another person.
func (r *run) newLogin(ctx context.Context, tx *sql.Tx, person Person) (string, error) {
	login, err := r.callbacks.create(ctx, tx, r.org, person, r.VerifiedDomains)
	if err != nil {
		return "", err
	}
	if login == "" || r.hasLink(login) || has(r.Members, login) {
		return "", errDeclined
	}
	return login, nil
}

// Rule 7: requireLogin fails if the application has deleted or anonymised a returning person's login, or has replaced
// its email.
func (r *run) requireLogin(ctx context.Context, tx *sql.Tx, id string) error {
	login, err := r.rules.store.Login(ctx, tx, r.org, id)
	if err == nil && login == nil {
		return errRetired
	}
	return err
}

// Rule 7: replaceLogin lets a returning person whose login is retired start again, as a new person does.
func (r *run) replaceLogin(ctx context.Context, s step) bool {
	if !r.attempt(ctx, linkStep(s.login, link{})) {
		return false
	}
	return !r.Live || !isAssigned(s.person) || r.attempt(ctx, creationStep(s.person))
}
