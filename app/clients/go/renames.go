package rollcall

import (
	"context"
	"database/sql"
	"math/rand/v2"
	"strings"
)

// Rule 19: repeatRenames tries the skipped renames again. One that fails or is declined stays in Differing. The order
// is random, so that those cannot always use up the budget before the same member.
func (r *run) repeatRenames(ctx context.Context) {
	if len(r.status.Differing) == 0 {
		return
	}
	steps := r.skippedRenames()
	for _, i := range rand.Perm(len(steps)) {
		revision := r.revision
		if !r.isLate() && r.attempt(ctx, steps[i]) && r.revision != revision {
			delete(r.status.Differing, steps[i].login)
		}
	}
}

// skippedRenames returns a step for each differing member whose rename was skipped, and is within the verified domains.
func (r *run) skippedRenames() []step {
	byID := map[string]*Person{}
	for i := range r.People {
		byID[r.People[i].ID] = &r.People[i]
	}
	var steps []step
	for login := range r.status.Differing {
		stored := r.Links[login]
		person := byID[stored.ID]
		if person == nil || person.Key != stored.Key || !stored.isContested() {
			continue
		}
		if r.doubts(r.Members[login].Email, *person) == 0 {
			steps = append(steps, step{action: actionRename, login: login, link: stored, person: person})
		}
	}
	return steps
}

// linkAfter returns the link to save once the step's callback has run. The plan cannot know whether a rename succeeds.
// A mark that outlasted a successful one would undo an email that the member then changes by hand.
func (r *run) linkAfter(ctx context.Context, tx *sql.Tx, s step) (link, error) {
	if !r.mayRename(s) {
		return s.link, nil
	}
	email, err := r.rules.emailOf(ctx, tx, r.org, s.login)
	if err != nil {
		return link{}, err
	}
	next := linkTo(*s.person)
	next.State += strings.Repeat(doubt, r.doubts(email, *s.person))
	if email != "" && !hasAddress(*s.person, email) {
		next.State += contestedSuffix
	}
	return next, nil
}

func (r *run) mayRename(s step) bool {
	return (s.action == actionChange || s.action == actionRename) && (s.link.isContested() || r.isJoining(s))
}

func hasAddress(person Person, email string) bool {
	return person.Email == email || person.UserName == email
}
