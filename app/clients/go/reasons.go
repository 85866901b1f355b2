package rollcall

import (
	"context"
	"maps"
	"slices"
	"strings"
)

// A Reason says why a person waits. It never reveals whether an email outside the customer's verified domains has a
// login, unless that is a present or former member's.
type Reason string

// The reasons, of which a person gets the first that fits. Rollcall's docs/reference/logins.md says what ends each.
const (
	ReasonEmail      Reason = "email"      // The person has no email.
	ReasonStaff      Reason = "staff"      // The email's login is staff.
	ReasonConflict   Reason = "conflict"   // The email's login is not usable, or is a verified or matched member.
	ReasonSeat       Reason = "seat"       // The customer has no free seat.
	ReasonRestored   Reason = "restored"   // The provider has not sent the person since Rollcall was restored.
	ReasonRemoved    Reason = "removed"    // The application has removed the person.
	ReasonFormer     Reason = "former"     // The email's login was another member's.
	ReasonOwner      Reason = "owner"      // An unverified owner holds the email.
	ReasonUnverified Reason = "unverified" // Another unverified login holds the email.
	ReasonDomain     Reason = "domain"     // The email's domain is not verified.
)

// A holder is what the store says about a waiting person's email.
type holder struct {
	ids   []string
	login *LoginRow // Nil unless exactly one login has the email.
}

// Rule 21: a waitingRoom holds what the reasons of all waiting people depend on.
type waitingRoom struct {
	org       string
	links     map[string]link // As the run has left them.
	linkedIDs map[string]bool
	hasSeat   bool
	holders   map[string]holder // By email.
}

// addReasons gives each waiting person a reason. It only reads.
func (r *run) addReasons(ctx context.Context) error {
	if len(r.status.Waiting) == 0 {
		return nil
	}
	room, err := readOnPrimary(ctx, r.Mirror, func(tx Querier) (waitingRoom, error) { return r.readWaitingRoom(ctx, tx) })
	if err != nil {
		return err
	}
	for i, person := range r.status.Waiting {
		found := room.holders[person.Email]
		// A provider can send any email, and the customer reads the reasons. So outside the customer's domains, a
		// stranger's login counts as no login.
		if room.isStranger(found) && !r.owns(ctx, person.Email) {
			found = holder{}
		}
		r.status.Waiting[i].Reason = room.reasonOf(person, found)
	}
	return nil
}

func (r *run) owns(ctx context.Context, email string) bool {
	r.addDomains(ctx)
	return r.VerifiedDomains.owns(email)
}

func (r *run) readWaitingRoom(ctx context.Context, tx Querier) (room waitingRoom, err error) {
	room = waitingRoom{org: r.org, links: maps.Clone(r.Links), linkedIDs: map[string]bool{}, holders: map[string]holder{}}
	maps.Copy(room.links, r.saved)
	for _, stored := range room.links {
		room.linkedIDs[stored.ID] = true
	}
	if room.hasSeat, err = r.rules.hasSeat(ctx, tx, r.org); err != nil {
		return room, err
	}
	for _, person := range r.status.Waiting {
		if !hasEmail(person) {
			continue
		}
		var found holder
		if found.ids, err = r.rules.store.Holders(ctx, tx, r.org, person.Email); err != nil {
			return room, err
		}
		if found.login, err = r.rules.onlyLogin(ctx, tx, r.org, found.ids); err != nil {
			return room, err
		}
		room.holders[person.Email] = found
	}
	return room, nil
}

// hasEmail looks for an "@", because Rollcall shows the userName as the email of a user who has none.
func hasEmail(person Person) bool { return strings.Contains(person.Email, "@") }

func (w waitingRoom) reasonOf(person Person, found holder) Reason {
	login := found.login
	switch {
	case !hasEmail(person):
		return ReasonEmail
	case login != nil && login.Staff:
		return ReasonStaff
	case w.isConflict(found, person.Email):
		return ReasonConflict
	case !w.hasSeat && !w.isMember(found):
		return ReasonSeat
	case !person.Confirmed:
		return ReasonRestored
	case w.linkedIDs[person.ID]:
		return ReasonRemoved
	case login != nil && !w.isMember(found) && has(w.links, login.ID):
		return ReasonFormer
	case login == nil || login.Verified:
		return ReasonDomain
	case login.isOwnerOf(w.org):
		return ReasonOwner
	default:
		return ReasonUnverified
	}
}

func (w waitingRoom) isMember(found holder) bool {
	return found.login != nil && found.login.isMemberOf(w.org)
}

// isStranger checks whether the email has logins, and none of them is a present or former member's.
func (w waitingRoom) isStranger(found holder) bool {
	hasLink := func(id string) bool { return has(w.links, id) }
	return len(found.ids) > 0 && !w.isMember(found) && !slices.ContainsFunc(found.ids, hasLink)
}

func (w waitingRoom) isConflict(found holder, email string) bool {
	if found.login == nil || !found.login.isUsableFor(email) {
		return len(found.ids) > 0
	}
	return w.isMember(found) && (found.login.Verified || w.links[found.login.ID].isOpen())
}
