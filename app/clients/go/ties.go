package rollcall

import (
	"cmp"
	"maps"
	"strings"
)

// Rule 20: a tie names the user with whom an unmatched member leaves. Anybody can sign up with another person's email,
// so an unverified email gives a member nothing. But the member may well be that person, and must not outlast them.
type tie struct {
	ID  string `json:"id"`
	Key string `json:"key"` // The external ID, or "" if the user has lost it.
}

// tiePrefix begins the id of a link that stores a tie. No user has such an id, so the link matches nobody.
const tiePrefix = "~"

func (t tie) link() link { return link{ID: tiePrefix + t.ID + ":" + t.Key} }

func (l link) tie() (stored tie, isTied bool) {
	text, isTied := strings.CutPrefix(l.ID, tiePrefix)
	if isTied {
		stored.ID, stored.Key, _ = strings.Cut(text, ":")
	}
	return stored, isTied
}

// A tieIndex has the directory's users, as the ties that would name them.
type tieIndex struct {
	isRestored     bool
	activeByID     map[string]tie
	activeByKey    map[string]tie
	byAddress      map[string]tie // The assigned people.
	leaverByID     map[string]leaver
	leaversByEmail map[string]tie // The leavers who have an external ID.
}

func newTieIndex(f facts, leaverByID map[string]leaver) tieIndex {
	index := tieIndex{
		isRestored:     f.Restored,
		activeByID:     map[string]tie{},
		activeByKey:    map[string]tie{},
		byAddress:      map[string]tie{},
		leaverByID:     leaverByID,
		leaversByEmail: map[string]tie{},
	}
	byEmail := map[string]tie{}
	for _, person := range f.People {
		user := tie{person.ID, person.Key}
		index.activeByID[user.ID] = user
		if isAssigned(&person) {
			index.activeByKey[user.Key] = user
			keepLowest(index.byAddress, person.UserName, user)
			keepLowest(byEmail, person.Email, user)
		}
	}
	maps.Copy(index.byAddress, byEmail) // An email is preferred to a userName.
	for _, one := range f.Leavers {
		if one.Key != "" {
			keepLowest(index.leaversByEmail, one.Email, tie{one.ID, one.Key})
		}
	}
	return index
}

// keepLowest stores the user unless one with a lower id has the address. Ids are numbers as text, so a shorter one is
// lower.
func keepLowest(users map[string]tie, address string, user tie) {
	known, exists := users[address]
	isLower := cmp.Or(cmp.Compare(len(user.ID), len(known.ID)), cmp.Compare(user.ID, known.ID)) < 0
	if address != "" && (!exists || isLower) {
		users[address] = user
	}
}

// tieOf returns the stored or new tie, with its user's present id and external ID.
func (x tieIndex) tieOf(stored link, member membership) (tied tie, isTied bool) {
	tied, isTied = stored.tie()
	if !isTied {
		tied = cmp.Or(x.byAddress[member.UnverifiedEmail], x.leaversByEmail[member.UnverifiedEmail])
		if tied == (tie{}) {
			return tied, false
		}
	}
	if tied = x.follow(tied); tied.Key != "" {
		return tied, true
	}
	// A new provider that knows the person by another email creates a second user, and never assigns the first.
	return cmp.Or(x.byAddress[member.address()], tied), true
}

// follow finds the tie's user again. The id outlasts a change of provider, and the external ID outlasts a user that is
// deleted and created again.
func (x tieIndex) follow(t tie) tie {
	// The event of an erased user has no external ID, so there the stored one counts.
	if one := x.leaverByID[t.ID]; one.Key != "" || one.Inactive {
		t.Key = one.Key
	}
	return cmp.Or(x.activeByID[t.ID], x.activeByKey[t.Key], t)
}

// hasLeft is false for a user who is missing after a restore, because that person has joined since the backup.
func (x tieIndex) hasLeft(t tie) bool {
	return !has(x.activeByID, t.ID) && (has(x.leaverByID, t.ID) || !x.isRestored)
}

// isDeprovisioned checks whether the link has a tie to a user whom the provider has deactivated or deleted.
func (x tieIndex) isDeprovisioned(stored link) bool {
	tied, isTied := stored.tie()
	if !isTied {
		return false
	}
	tied = x.follow(tied)
	return tied.Key != "" && x.hasLeft(tied)
}
