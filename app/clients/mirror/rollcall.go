// Code generated from app/clients/go. DO NOT EDIT.
// This file works alone, but LoginStore is in rollcall_logins.go.

// SPDX-License-Identifier: Apache-2.0

// Package rollcall makes an application's memberships follow each customer's directory in Rollcall.
//
// Implement LoginStore, pass it to NewLoginsMirror, and call CatchUp every minute for each customer. The mirror then
// holds the rules that keep a stranger or a former employee out of a login. An application that implements App instead
// must keep those rules itself.
//
// Rollcall's docs/guides/go.md has the steps. Comments cite the rules of app/clients/mirror/README.md by number.
package rollcall

import (
	"bytes"
	"context"
	"crypto/sha256"
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net/http"
	"net/url"
	"regexp"
	"sort"
	"strings"
	"sync"
	"time"
)

// Version is the release of Rollcall that this package belongs to.
const Version = "0.14.0"

// App has the three callbacks, which NewLoginsMirror makes from a LoginStore. The argument "org" is a customer's id,
// and "login" is the id of an account in the application.
type App interface {
	// List returns all of the customer's members, by login.
	List(ctx context.Context, db *sql.DB, org string) (map[string]Member, error)
	// Create finds or adds the person's account in the application, and returns the account's id. It returns "" to
	// decline the person.
	Create(ctx context.Context, tx *sql.Tx, org string, person Person) (string, error)
	// Changed writes the membership, or deletes it if person is nil. The membership may already be gone.
	Changed(ctx context.Context, tx *sql.Tx, org, login string, person *Person) error
}

// A Member is an account of the application that belongs to the customer.
type Member struct {
	Email string `json:"email"` // The verified email, or "" if it is not verified.
	Name  string `json:"name"`
	Keep  bool   `json:"keep"` // If true, going live keeps the member, even if the provider has not assigned them.
}

// A Person is an active user of the directory. A person is "assigned" if the identity provider has given the user
// an external ID.
type Person struct {
	ID        string   `json:"id"`
	Key       string   `json:"key"` // The provider's externalId, which is case-sensitive.
	Name      string   `json:"name"`
	Email     string   `json:"email"`
	UserName  string   `json:"user_name"`
	Roles     []string `json:"roles"`     // If nil, keep the member's roles. If empty, remove them all.
	Confirmed bool     `json:"confirmed"` // After a backup is restored, false until the provider resends the user.
	Version   string   `json:"version"`   // A hash of the name, email, userName and roles.
}

// Status is the result of reconciling one customer's members with its directory.
type Status struct {
	State     string            `json:"state"`     // "off", "rehearsal" (connected, but not yet live) or "live".
	Warnings  []string          `json:"warnings"`  // Messages for the customer's administrator.
	Waiting   []Person          `json:"waiting"`   // People who join only if the application invites them.
	Pending   []Person          `json:"pending"`   // People whom the next run tries to add.
	Unmanaged []string          `json:"unmanaged"` // Members whom the provider has not assigned.
	Failing   []string          `json:"failing"`   // Members whose removal or update is unfinished.
	Differing map[string]string `json:"differing"` // Maps a login to the provider's email, if the two emails differ.
	Overtaken bool              `json:"overtaken"` // Another job took over, and may have finished Pending and Failing.
}

// A Profile holds what the identity provider has sent about a member.
type Profile struct {
	Attributes map[string]*string `json:"attributes"` // Each declared attribute but the manager; nil if it is missing.
	Manager    *string            `json:"manager"`    // The manager's login; nil unless that is a matched member too.
}

type domainsKey struct{}

// Owns reports whether the customer has verified the email's domain. Pass it the context that Create or Changed
// received. The result is always false unless Mirror.Domains is set.
func Owns(ctx context.Context, email string) bool {
	domains, isSet := ctx.Value(domainsKey{}).(func() []string)
	return isSet && isInDomains(email, domains())
}

// WithDomains returns a context in which Owns accepts these lower-case domains, for tests of callbacks.
func WithDomains(ctx context.Context, domains ...string) context.Context {
	return context.WithValue(ctx, domainsKey{}, func() []string { return domains })
}

// isInDomains checks whether the email is in a verified domain. It lowercases only ASCII letters, because Unicode
// lowercasing would turn a look-alike, such as the Kelvin sign, into a k.
func isInDomains(email string, domains []string) bool {
	_, domain, _ := strings.Cut(email, "@")
	domain = strings.Map(lowerASCII, domain)
	for _, verified := range domains {
		if domain == verified {
			return true
		}
	}
	return false
}

func lowerASCII(letter rune) rune {
	if 'A' <= letter && letter <= 'Z' {
		return letter - 'A' + 'a'
	}
	return letter
}

// The decision is pure: it uses neither the database nor the network.
//
// cases.json is a list of {"name", "facts", "expect"}. "facts" is the input of decide, in which "domains",
// "domains_unknown" and "without_email" are optional. "expect" is the plan that decide must return, in this shortened
// form:
//
//	steps                a list of {"action", "login", "link", "email"}, in order, where
//	                     "email" is that of the step's person, or "" without a person
//	waiting              the people's ids, in order
//	announce, unmanaged  logins, in order
//	differing            an object from login to email
//
// A case of rule 15 also has "outdated", the ids that the function outdated must return.

// A link records which user of the directory a login (an account of the application) belongs to. The link is kept
// after the membership ends. It is called "open" while its state is not empty. Once the person has left, the mirror
// "closes" the link by emptying the state. In an "empty" link, all three fields are empty.
type link struct {
	ID  string `json:"id"`
	Key string `json:"key"`
	// State is the Person.Version last passed to Changed; or stateOut, stateLeaving or "". A version may have
	// suffixes: up to three "?" (doubt), and then one "!" (contestedSuffix).
	State string `json:"state"`
}

const (
	// stateOut marks an active person who must not become a member without an invitation.
	stateOut = "out"
	// stateLeaving is a link's state from the start of a removal until List no longer returns the member.
	stateLeaving = "leaving"
	// contestedSuffix marks a login whose email the provider may give to somebody else, because the provider has a
	// different email for the login's owner. The mark is appended to the link's state.
	contestedSuffix = "!"
	// doubt marks a change of email that Changed may have skipped because a domain was not verified. The link's state
	// gets one mark if the old email's domain is unverified, and one if the new email's domain is. A later run uses
	// the number of marks to decide when to try again (rule 14).
	doubt = "?"
	// maxDoubts is the number of "?" marks that a link gets if Changed ran while the verified domains could not be
	// read. A later run that can read the domains sees these marks, and calls Changed again.
	maxDoubts = 3
)

func (l link) isOpen() bool { return l.State != "" }

func (l link) isLeaving() bool { return l.State == stateLeaving }

func (l link) hasLeft() bool { return !l.isOpen() || l.isLeaving() }

func (l link) isMatched() bool { return l.Key != "" && !l.hasLeft() && l.State != stateOut }

func (l link) awaitsKey() bool { return l.Key == "" && !l.hasLeft() }

func (l link) isContested() bool { return strings.HasSuffix(l.State, contestedSuffix) }

func (l link) version() string { return strings.TrimRight(l.State, doubt+contestedSuffix) }

func (l link) doubts() int { return strings.Count(l.State, doubt) }

func (l link) leaving() link { return link{l.ID, l.Key, stateLeaving} }

func (l link) closed() link { return link{l.ID, l.Key, ""} }

func linkTo(person Person) link { return link{person.ID, person.Key, person.Version} }

func isAssigned(person *Person) bool { return person != nil && person.Key != "" }

// A leaver is a deactivated or deleted user.
type leaver struct {
	ID    string `json:"id"`
	Email string `json:"email"`
	Key   string `json:"key"`
	// True if the user is deactivated but not deleted. Rollcall then refuses a new user with the same email.
	Inactive bool `json:"inactive"`
}

// facts holds everything that a run has read. Emails and userNames are in lower case, and a missing string is "".
type facts struct {
	Live     bool              `json:"live"`     // True if the directory is live now.
	WasLive  bool              `json:"was_live"` // False until the directory first goes live.
	Restored bool              `json:"restored"` // True while Rollcall warns that a backup was restored.
	Links    map[string]link   `json:"links"`    // Keyed by the login's id.
	Members  map[string]Member `json:"members"`  // Keyed by the login's id.
	People   []Person          `json:"people"`
	Leavers  []leaver          `json:"leavers"`

	WithoutEmail []string `json:"without_email"` // The ids of unassigned people whose email is only their userName.

	VerifiedDomains []string `json:"domains"`         // Nil if Mirror.Domains is off, or the request failed.
	DomainsUnknown  bool     `json:"domains_unknown"` // The request for the domains has failed.
}

// Rule 9: emailsInUse returns the emails for which no placeholder is added. A user whose email is only its userName
// has no email once it is deactivated, so rule 6 would not find its member without a placeholder.
func (f *facts) emailsInUse() map[string]bool {
	lacking := map[string]bool{}
	for _, id := range f.WithoutEmail {
		lacking[id] = true
	}
	emails := f.addressesOfAssigned()
	for _, person := range f.People {
		if !lacking[person.ID] {
			emails[person.Email] = true
		}
	}
	for _, one := range f.Leavers {
		if one.Inactive {
			emails[one.Email] = true
		}
	}
	return emails
}

// Rule 14: doubts looks at a member's old and new email, and counts how many of them are outside the verified
// domains. If the count is above zero, the callback Changed may decline to change the email.
func (f *facts) doubts(email string, person Person) int {
	if f.DomainsUnknown {
		return maxDoubts
	}
	if f.VerifiedDomains == nil || email == person.Email {
		return 0
	}
	count := 0
	for _, one := range []string{email, person.Email} {
		if !isInDomains(one, f.VerifiedDomains) {
			count++
		}
	}
	return count
}

func (f *facts) addressesOfAssigned() map[string]bool {
	addresses := map[string]bool{}
	for _, person := range f.People {
		if isAssigned(&person) {
			addresses[person.Email] = true
			addresses[person.UserName] = true
		}
	}
	return addresses
}

type action string

const (
	actionRemove action = "remove" // Calls Changed with a nil person, to end the membership.
	actionChange action = "change" // Calls Changed.
	actionCreate action = "create" // Calls Create, and then Changed. The step's login is "".
	actionLink   action = "link"   // Only saves the link, and runs no callback.
	actionRename action = "rename" // Only writes the email. It is never part of a plan.
)

// A step is an action on one login, and the link to save once the action has succeeded.
type step struct {
	action action
	login  string
	link   link
	person *Person // Nil if the action is remove or link.
}

type plan struct {
	steps     []step
	waiting   []Person
	announce  []string // The members whom the set-up page should list as losing access.
	unmanaged []string
	differing map[string]string
}

// A decision holds the intermediate results of the function decide.
type decision struct {
	facts
	plan
	logins            []string           // The keys of Links and Members, sorted as text: "10" precedes "9".
	personOf          map[string]*Person // Keyed by the login's id.
	memberKeys        map[string]bool    // The external IDs of the people who are members.
	servedKeys        map[string]bool    // The external IDs of people who have a login, or whom addJoiners has seen.
	activeEmails      map[string]bool
	assignedAddresses map[string]bool
	usedEmails        map[string]bool
	linkedIDs         map[string]bool
	leaverByID        map[string]leaver   // Keyed by the user's id.
	leaversWith       map[string][]string // Leavers' ids, by email.
}

// decide plans which members to remove, update and add, by rules 3 to 9 and 14 of the mirror's README. It is a pure
// function.
func decide(f facts) plan {
	d := newDecision(f)
	d.matchByLink()
	d.matchByAddress(func(person *Person) string { return person.Email })
	d.matchByAddress(func(person *Person) string { return person.UserName })

	// Rule 10: put removals first and creations last, so that adding people never delays a removal.
	var changes []step
	for _, login := range d.logins {
		next := d.stepFor(login)
		if next.action == actionRemove {
			d.steps = append(d.steps, next)
			continue
		}
		// Skip steps that leave the stored link unchanged. Always store a member's first link, even if its fields are
		// empty. The row records that the login has been used, so that rule 8 never gives the login to a new person.
		if stored, exists := d.Links[login]; !exists || stored != next.link {
			changes = append(changes, next)
		}
		d.noteUnmanaged(login)
	}
	d.steps = append(d.steps, changes...)
	if d.Live {
		d.addJoiners()
	}
	return d.plan
}

func newDecision(f facts) *decision {
	d := &decision{
		facts:             f,
		plan:              plan{differing: map[string]string{}},
		personOf:          map[string]*Person{},
		memberKeys:        map[string]bool{},
		servedKeys:        map[string]bool{},
		activeEmails:      map[string]bool{},
		assignedAddresses: f.addressesOfAssigned(),
		usedEmails:        f.emailsInUse(),
		linkedIDs:         map[string]bool{},
		leaverByID:        map[string]leaver{},
		leaversWith:       map[string][]string{},
	}
	for login, stored := range f.Links {
		d.linkedIDs[stored.ID] = true
		d.logins = append(d.logins, login)
	}
	for login := range f.Members {
		if !has(f.Links, login) {
			d.logins = append(d.logins, login)
		}
	}
	sort.Strings(d.logins)
	for _, person := range f.People {
		d.activeEmails[person.Email] = true
	}
	for _, one := range f.Leavers {
		d.leaverByID[one.ID] = one
		d.leaversWith[one.Email] = append(d.leaversWith[one.Email], one.ID)
	}
	return d
}

func has[V any](entries map[string]V, key string) bool {
	_, exists := entries[key]
	return exists
}

// Rule 3: linkOf returns a login's link, and fills in a missing external ID from the list of leavers. The ID is
// missing if the customer changed providers, and the user left before a run could store the new ID.
func (d *decision) linkOf(login string) link {
	stored := d.Links[login]
	if stored.awaitsKey() {
		stored.Key = d.leaverByID[stored.ID].Key
	}
	return stored
}

// Rule 3: matchByLink finds each link's person by user id, or else by external ID. The user id stays the same when
// the provider changes, and the external ID stays the same when a user is deleted and created again.
func (d *decision) matchByLink() {
	byID := map[string]*Person{}
	byKey := map[string]*Person{}
	for i := range d.People {
		person := &d.People[i]
		byID[person.ID] = person
		if isAssigned(person) {
			byKey[person.Key] = person
		}
	}
	for login, stored := range d.Links {
		person := byID[stored.ID]
		if person == nil {
			person = byKey[d.linkOf(login).Key]
		}
		d.personOf[login] = person
		if isAssigned(person) && has(d.Members, login) {
			d.memberKeys[person.Key] = true
		}
	}
}

// Rule 4: matchByAddress matches people to members by email, if no stored link connects them. Members start without a
// link if they were invited, or joined before directory sync. This method is called twice: first to compare members'
// emails with each person's email, and then with each person's userName.
func (d *decision) matchByAddress(addressOf func(*Person) string) {
	free := map[string]string{}
	for _, login := range d.logins {
		if d.isFree(login) {
			free[d.Members[login].Email] = login
		}
	}
	for i := range d.People {
		person := &d.People[i]
		if !isAssigned(person) || d.memberKeys[person.Key] {
			continue
		}
		address := addressOf(person)
		if login, found := free[address]; found {
			delete(free, address)
			d.personOf[login] = person
			d.memberKeys[person.Key] = true
		}
	}
}

// isFree checks whether the login may be matched to a person by email. It normally returns false if the login is
// still linked to a deactivated or deleted user, because a new person with the same email would get the leaver's
// account.
func (d *decision) isFree(login string) bool {
	email := d.Members[login].Email
	if email == "" || d.personOf[login] != nil {
		return false
	}
	stored := d.linkOf(login)
	return !stored.isOpen() || d.isSuperseded(stored, email)
}

// isSuperseded checks whether another user replaced the linked user when the customer changed providers. A new
// provider that knows the person by a different email creates a second user, and going live deactivates the first
// user. The person has not left, so the login may be matched to the second user by email.
func (d *decision) isSuperseded(stored link, email string) bool {
	if stored.Key != "" || stored.isLeaving() || stored.isContested() {
		return false
	}
	former, isLeaver := d.leaverByID[stored.ID]
	return isLeaver && former.Email != email
}

func (d *decision) stepFor(login string) step {
	stored := d.linkOf(login)
	person := d.personOf[login]
	switch {
	case person == nil:
		return d.stepWithoutPerson(login, stored)
	case has(d.Members, login):
		return d.stepForMember(login, stored, *person)
	default:
		return d.stepForFormerMember(login, stored, *person)
	}
}

func (d *decision) stepWithoutPerson(login string, stored link) step {
	member, isMember := d.Members[login]
	isRemovable := isMember && !member.Keep

	// Rule 5: keep a member whose user is missing after a restore of Rollcall. That person joined after the backup,
	// and has not left.
	if d.Restored && !stored.hasLeft() && !has(d.leaverByID, stored.ID) {
		return step{actionLink, login, stored, nil}
	}
	// Rule 5: the link has an external ID, but no active user has that ID, so the person has left. Remove the
	// membership even if Keep is set, the leaver was invited again, or List omits the leaver.
	if stored.Key != "" {
		return removeIf(isMember || stored.isOpen(), login, stored.closed())
	}
	if stored.isOpen() {
		return d.stepWithoutKey(login, stored)
	}
	// Rule 6: remove a member who has a leaver's email. This includes the members whom the provider never assigned,
	// because going live deactivates the placeholder users that rule 9 added with their emails. Store the leaver's id
	// in the link, so that a later run does not repeat the removal if the application invites the member back.
	if ids := d.leaversWith[member.Email]; len(ids) > 0 && isMember && d.isUnlisted(member) {
		// A member who was removed and then invited back normally stays. But if several leavers have the email,
		// remove the member again, because the login could belong to any of them.
		if len(ids) > 1 {
			return removeIf(isRemovable, login, link{ID: "-"})
		}
		if id := ids[0]; id != strings.TrimPrefix(stored.ID, "-") {
			// A leaver who returns gets back the login whose link has their id. If the leaver already has another
			// link, or this login's link names another user, the login might not be the leaver's. In that case,
			// prefix the id with "-", so that it matches no user.
			if d.linkedIDs[id] || stored.ID != "" {
				id = "-" + id
			}
			return removeIf(isRemovable, login, link{ID: id})
		}
	}
	return step{actionLink, login, stored, nil}
}

// Rule 6: stepWithoutKey handles a login whose linked user is no longer active and has no external ID. This happens
// if an earlier removal is unfinished, or if the customer's new provider has not assigned the person.
func (d *decision) stepWithoutKey(login string, stored link) step {
	member, isMember := d.Members[login]
	if stored.isLeaving() || !member.Keep {
		return removeIf(isMember, login, stored.closed())
	}
	// This member stays because of Keep. Close the link (clear its state), so that rule 4 can match the login by
	// email again. But leave the link open if the provider may have given the login's email to somebody else.
	if stored.isContested() {
		return step{actionLink, login, stored, nil}
	}
	return step{actionLink, login, stored.closed(), nil}
}

func removeIf(leaves bool, login string, next link) step {
	if leaves {
		return step{actionRemove, login, next, nil}
	}
	return step{actionLink, login, next, nil}
}

// isUnlisted reports whether the member has an email that no active user has.
func (d *decision) isUnlisted(member Member) bool {
	return member.Email != "" && !d.activeEmails[member.Email]
}

// Rule 7: stepForMember plans a call of Changed if the person's name, email, userName or roles have changed. An
// unchanged person's membership is left alone, so a role that was set by hand lasts until the next change.
func (d *decision) stepForMember(login string, stored link, person Person) step {
	d.servedKeys[person.Key] = true
	// Rule 7: finish a removal that an earlier run began. The leaver is active again only because Rollcall was
	// restored from a backup.
	if !person.Confirmed && stored.isLeaving() {
		return step{actionRemove, login, link{person.ID, person.Key, stateOut}, nil}
	}
	// Rule 7: if Rollcall was restored from a backup, the user's roles may be outdated. So leave the member unchanged
	// until the provider sends the user again.
	if !person.Confirmed && stored.isOpen() && stored.State != stateOut {
		return step{actionLink, login, link{person.ID, person.Key, stored.State}, nil}
	}
	email := d.Members[login].Email
	// If the member's email in the application is the person's userName, pass the userName to Changed as the email.
	// Otherwise Changed would replace the address that the member signs in with.
	if email != "" && email == person.UserName {
		person.Email = email
	}
	differs := email != "" && email != person.Email
	next := d.nextLink(stored, email, person)
	if differs && d.isContested(stored, email, person) {
		next.State += contestedSuffix
	}
	if d.isDue(stored, email, person) {
		return step{actionChange, login, next, &person}
	}
	if differs {
		d.differing[login] = person.Email
	}
	return step{actionLink, login, next, nil}
}

// Rule 14: isDue checks whether Changed must be called. The call is due if the person has changed. It is also due if
// a newly verified domain may allow a change of email that the last call skipped.
func (d *decision) isDue(stored link, email string, person Person) bool {
	if stored.version() != person.Version {
		return true
	}
	if d.VerifiedDomains == nil || d.doubts(email, person) >= stored.doubts() {
		return false
	}
	return email != person.Email || stored.doubts() == maxDoubts
}

func (d *decision) nextLink(stored link, email string, person Person) link {
	doubts := d.doubts(email, person)
	if d.DomainsUnknown && stored.version() == person.Version {
		doubts = stored.doubts()
	}
	return link{person.ID, person.Key, person.Version + strings.Repeat(doubt, doubts)}
}

// Rule 4: isContested checks whether the provider may have given the login's email to another person. The result is
// stored in the link, so that the other person does not get this login if a change of provider later makes the mirror
// match logins by email again.
func (d *decision) isContested(stored link, email string, person Person) bool {
	if stored.isContested() {
		return true
	}
	return isAssigned(&person) && (stored.version() != person.Version || d.assignedAddresses[email])
}

func (d *decision) stepForFormerMember(login string, stored link, person Person) step {
	// Rule 4: empty the link, because the person has moved to another login.
	if d.memberKeys[person.Key] {
		return step{actionLink, login, link{}, nil}
	}
	d.servedKeys[person.Key] = true
	// Rule 7: if the provider assigns a leaver again, restore the membership of their old login.
	if stored.hasLeft() && person.Confirmed {
		return step{actionChange, login, d.nextLink(stored, "", person), &person}
	}
	// Rule 7: do not add this person without an invitation. Either the application has removed the member, or the
	// person is a leaver who is active again only because Rollcall was restored from a backup.
	if d.Live && isAssigned(&person) {
		d.waiting = append(d.waiting, person)
	}
	return step{actionLink, login, link{person.ID, person.Key, stateOut}, nil}
}

// Rule 8: addJoiners plans one new login for each person whom the provider has assigned and who has none. If Rollcall
// was restored from a backup, a leaver may appear active. So after a restore, a person gets no login until the
// provider sends the user again.
func (d *decision) addJoiners() {
	for i := range d.People {
		person := &d.People[i]
		if !isAssigned(person) || d.servedKeys[person.Key] {
			continue
		}
		d.servedKeys[person.Key] = true
		if person.Confirmed {
			d.steps = append(d.steps, step{actionCreate, "", linkTo(*person), person})
		} else {
			d.waiting = append(d.waiting, *person)
		}
	}
}

// Rule 9: noteUnmanaged records a member whom the provider has not assigned. The member stays, because the
// application may have invited them. Until the directory first goes live, the run also adds a placeholder user for
// the member to Rollcall, so that the set-up page can show who would lose access.
func (d *decision) noteUnmanaged(login string) {
	member, isMember := d.Members[login]
	if !isMember || isAssigned(d.personOf[login]) {
		return
	}
	d.unmanaged = append(d.unmanaged, login)
	if !d.WasLive && !member.Keep && member.Email != "" && !d.usedEmails[member.Email] {
		d.announce = append(d.announce, login)
	}
}

// Rule 15: outdated finds the placeholder users to delete. The mirror adds one for each member who would lose access
// when the directory goes live. A placeholder is outdated once that member is gone or would keep access.
func outdated(f facts, p plan) []string {
	if f.WasLive {
		return nil
	}
	assigned := f.addressesOfAssigned()
	losing := map[string]bool{}
	for _, login := range p.unmanaged {
		if member := f.Members[login]; !member.Keep && !assigned[member.Email] {
			losing[member.Email] = true
		}
	}
	// Keep any user that a member is linked to, because deleting the user would remove the member. After a restore of
	// an older backup, a linked user can lack an external ID, and so look like a placeholder.
	memberIDs := map[string]bool{}
	for login := range f.Members {
		memberIDs[f.Links[login].ID] = true
	}
	var ids []string
	for _, person := range f.People {
		if !isAssigned(&person) && !losing[person.Email] && !memberIDs[person.ID] {
			ids = append(ids, person.ID)
		}
	}
	return ids
}

// A Mirror serves all customers, and is safe for concurrent use. Write this package's structs with field names,
// because a later release may add fields.
type Mirror struct {
	URL     string
	Token   string  // An API token with the role "support".
	DB      *sql.DB // The database that has the memberships.
	Dialect Dialect
	App     App
	Timeout time.Duration // The timeout for each request, 10 s by default.
	Budget  time.Duration // How long a run may add and update members, 30 s by default. Removals have no limit.
	Domains bool          // If true, customers verify their domains, and Create and Changed can call Owns.
	Report  bool          // If true, runs confirm removals, and withdraw placeholders. For one application only.
}

const (
	defaultTimeout = 10 * time.Second
	defaultBudget  = 30 * time.Second
)

// Options holds the customer's details for the method Connect. Only Provider is required.
type Options struct {
	Provider  string         // For example "okta", "entra", "google", "file" or "other".
	Name      string         // The customer's name, for a new directory.
	ReturnURL string         // The URL to which the set-up page links back.
	Contact   string         // Where the set-up page sends people for help.
	Settings  map[string]any // Further fields of a new directory, such as "default_role".
	// Imported accepts an imported directory that has leavers and has never been live. The first run then removes the
	// members who have a leaver's email.
	Imported bool
}

var (
	errForeign = errors.New("rollcall: this is not the directory that the customer is connected to; " +
		"check Rollcall's URL, or delete the directory and connect again")
	errIncomplete = errors.New("rollcall: an answer is incomplete or outdated; " +
		"if the next run fails too, check Rollcall's URL and any proxy before it")
	errNoDomains = errors.New("rollcall: this cluster does not verify domains; " +
		"finish its upgrade to 0.11.0 or later, or drop the option Domains")
	errLimited   = errors.New("check whether the directory is frozen or has reached a limit")
	errOff       = errors.New("rollcall: the customer is not connected; check its id, or call Connect")
	errDeclined  = errors.New("rollcall: the person gets no login")
	errOvertaken = errors.New("rollcall: another job has changed the links")
)

// Connect creates the customer's directory, and returns a secret set-up link. Until the customer goes live, the
// mirror removes leavers but adds no new members. The call can be repeated, and changes no member.
func (m Mirror) Connect(ctx context.Context, org string, options Options) (string, error) {
	if err := m.createDirectory(ctx, org, options); err != nil {
		return "", err
	}
	if _, err := m.readDomains(ctx, org); err != nil {
		return "", err
	}
	if err := m.adoptDirectory(ctx, org, options.Imported); err != nil {
		return "", err
	}
	return m.createSetupLink(ctx, org, options)
}

// Rule 1: adoptDirectory records which directory the customer uses. It accepts a directory that is not yet recorded
// only if the directory has never been live and has no leavers. With a used directory, the next run could remove
// members who merely share an email with its leavers.
func (m Mirror) adoptDirectory(ctx context.Context, org string, isImported bool) error {
	known, err := m.customerIn(ctx, m.DB, org)
	if err != nil {
		return err
	}
	m.repeatDisconnection(ctx, org, known)
	found, err := m.readDirectory(ctx, org)
	if err != nil || found.Created == known.directory {
		return err
	}
	leavers, err := m.readLeavers(ctx, org)
	if err != nil {
		return err
	}
	switch {
	case found.WasLive:
		return errForeign
	case len(leavers) > 0 && !isImported:
		return fmt.Errorf("%w; if you have imported its users, set Options.Imported instead", errForeign)
	case len(leavers) > 0:
		if err := m.refuseMassRemoval(ctx, org, leavers); err != nil {
			return err
		}
	}
	return m.follow(ctx, org, found.Created)
}

// Rule 1: refuseMassRemoval fails if the first run would remove more than half of the members. A customer may have
// unassigned everybody before the export, and its members have then not left.
func (m Mirror) refuseMassRemoval(ctx context.Context, org string, leavers []leaver) error {
	first := run{Mirror: m, org: org}
	members, err := first.listMembers(ctx)
	if err != nil {
		return err
	}
	people, err := m.readPeople(ctx, org)
	if err != nil {
		return err
	}
	removals := 0
	for _, next := range decide(facts{Members: members, People: people, Leavers: leavers}).steps {
		if next.action == actionRemove {
			removals++
		}
	}
	if 2*removals <= len(members) {
		return nil
	}
	return fmt.Errorf("rollcall: connecting %s would remove %d of its %d members, who have a leaver's email; "+
		"if they have left, remove them first, and otherwise import a correct file into a new directory",
		org, removals, len(members))
}

// Disconnect stops provisioning for the customer. Its members stay, and later runs do nothing.
func (m Mirror) Disconnect(ctx context.Context, org string) error {
	if err := m.follow(ctx, org, ""); err != nil {
		return err
	}
	return m.reportDisconnection(ctx, org)
}

// Rule 16: reportDisconnection stores the time of the call, and then tells Rollcall. If that request is lost, a later
// run repeats it.
func (m Mirror) reportDisconnection(ctx context.Context, org string) error {
	if !m.Report {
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
	if known.directory != "" || calledMs <= 0 || !m.Report {
		return
	}
	askedMs, err := m.nowMs(ctx)
	if err != nil {
		log.Printf("rollcall: %s: %v", org, err)
		return
	}
	stored := m.requestReport(ctx, "GET", org, nil)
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

func (m Mirror) sendDisconnection(ctx context.Context, org string, calledMs int64) {
	answer := m.requestReport(ctx, "PUT", org, map[string]any{"connected": false})
	if answer.Status == http.StatusNoContent {
		m.settleDisconnection(ctx, org, calledMs)
	}
}

// CatchUp reconciles one customer's members with its directory. If it returns an error, or Failing is not empty,
// leavers may still have access. With the option Report, Rollcall warns of such leavers. Errors of individual steps
// go to the standard logger.
func (m Mirror) CatchUp(ctx context.Context, org string) (Status, error) {
	known, err := m.readCustomer(ctx, org)
	if err != nil {
		return Status{}, err
	}
	if known.directory == "" {
		m.repeatDisconnection(ctx, org, known)
		return Status{State: "off"}, nil
	}
	r := run{Mirror: m, customer: known, org: org, saved: map[string]bool{}}
	if err := r.read(ctx); err != nil {
		return Status{}, err
	}
	if err := r.carryOut(r.withOwns(ctx), decide(r.facts)); err != nil {
		return Status{}, err
	}
	return r.status, nil
}

// Profiles returns the declared attributes and the manager of each member whom CatchUp has matched to a person, by
// login. It writes nothing, and fails if the customer is not connected.
func (m Mirror) Profiles(ctx context.Context, org string) (map[string]Profile, error) {
	known, err := m.readCustomer(ctx, org)
	if err != nil {
		return nil, err
	}
	if known.directory == "" {
		return nil, errOff
	}
	r := run{Mirror: m, customer: known, org: org}
	if _, err := r.ownDirectory(ctx); err != nil {
		return nil, err
	}
	logins, err := r.matchedLogins(ctx)
	if err != nil {
		return nil, err
	}
	users, err := m.readProfiles(ctx, org)
	if err != nil {
		return nil, err
	}
	// Read the directory again, because it may have been replaced while the pages were read.
	if _, err := r.ownDirectory(ctx); err != nil {
		return nil, err
	}
	return profilesByLogin(users, logins), nil
}

// Rule 18: an identity has both ids of a user. Either alone can name another person, after a restore or a change of
// provider.
type identity struct{ ID, ExternalID string }

func (r *run) matchedLogins(ctx context.Context) (map[identity][]string, error) {
	links, err := r.readLinks(ctx, r.org)
	if err != nil {
		return nil, err
	}
	members, err := r.listMembers(ctx)
	if err != nil {
		return nil, err
	}
	logins := map[identity][]string{}
	for login, stored := range links {
		if stored.isMatched() && has(members, login) {
			person := identity{stored.ID, stored.Key}
			logins[person] = append(logins[person], login)
		}
	}
	return logins, nil
}

func profilesByLogin(users []userProfile, logins map[identity][]string) map[string]Profile {
	profiles := map[string]Profile{}
	for _, one := range users {
		profile := Profile{Attributes: one.Attributes}
		if managers := logins[one.Manager]; len(managers) == 1 {
			manager := managers[0]
			profile.Manager = &manager
		}
		for _, login := range logins[one.identity] {
			profiles[login] = profile
		}
	}
	return profiles
}

// A run is one call of CatchUp or Profiles.
type run struct {
	Mirror
	customer
	facts
	org         string
	status      Status
	deadline    time.Time
	timeLost    time.Duration   // The time of the steps that have ended in a lock timeout.
	saved       map[string]bool // The logins whose links this run has committed.
	lastReport  report
	domainsOnce sync.Once
}

func (r *run) withOwns(ctx context.Context) context.Context {
	if !r.Domains {
		return ctx
	}
	return context.WithValue(ctx, domainsKey{}, func() []string { return r.factsWithDomains(ctx).VerifiedDomains })
}

// Rule 14: factsWithDomains fetches the verified domains on first use, so that removals and idle runs do not wait
// for that request. A failure is only logged, because leavers must still be removed.
func (r *run) factsWithDomains(ctx context.Context) facts {
	r.domainsOnce.Do(func() {
		var err error
		if r.VerifiedDomains, err = r.readDomains(ctx, r.org); err != nil {
			log.Print(err)
			r.DomainsUnknown = true
		}
	})
	return r.facts
}

func (r *run) hasLink(login string) bool { return has(r.Links, login) || r.saved[login] }

// Rule 2: read loads all facts before the run changes anything. It reads the database before Rollcall's users,
// because otherwise a person who joins between the two reads would look like a leaver.
func (r *run) read(ctx context.Context) error {
	err := r.readState(ctx)
	if err != nil {
		return err
	}
	// Rule 16: read the report first, because it has the sequence number that the run will report as handled. If it
	// were read later, that number could cover a leaver whom the run has not seen.
	r.lastReport = r.impatient().requestReport(ctx, "GET", r.org, nil)
	if r.Links, err = r.readLinks(ctx, r.org); err != nil {
		return err
	}
	if r.Members, err = r.listMembers(ctx); err != nil {
		return err
	}
	if r.People, err = r.readPeople(ctx, r.org); err != nil {
		return err
	}
	if r.Leavers, err = r.readLeavers(ctx, r.org); err != nil {
		return err
	}
	if err = r.addLeaversKeys(ctx); err != nil {
		return err
	}
	if !r.WasLive {
		if r.WithoutEmail, err = r.readIDsWithoutEmail(ctx, r.org, r.People); err != nil {
			return err
		}
	}
	// Read the directory again, because it may have been replaced or restored while the lists were read.
	after, err := r.ownDirectory(ctx)
	r.Restored = r.Restored || after.isRestored()
	return err
}

func (r *run) readState(ctx context.Context) error {
	found, err := r.ownDirectory(ctx)
	if err != nil {
		return err
	}
	r.Live = found.Live
	r.WasLive = found.WasLive
	r.Restored = found.isRestored()
	r.status.State = "rehearsal"
	if found.Live {
		r.status.State = "live"
	}
	for _, warning := range found.Warnings {
		r.status.Warnings = append(r.status.Warnings, warning.Message)
	}
	return nil
}

// Rule 1: ownDirectory reads the directory and checks its creation time, because a wrong URL could lead to another
// cluster's directory of the same name.
func (r *run) ownDirectory(ctx context.Context) (directory, error) {
	found, err := r.readDirectory(ctx, r.org)
	if err == nil && found.Created != r.directory {
		err = errForeign
	}
	return found, err
}

func (r *run) listMembers(ctx context.Context) (map[string]Member, error) {
	listed, err := r.App.List(ctx, r.DB, r.org)
	if err != nil {
		return nil, fmt.Errorf("rollcall: List: %w", err)
	}
	members := make(map[string]Member, len(listed))
	for login, member := range listed {
		member.Email = lower(member.Email)
		members[login] = member
	}
	return members, nil
}

func (r *run) carryOut(ctx context.Context, p plan) error {
	r.status.Waiting = p.waiting
	r.status.Unmanaged = p.unmanaged
	r.deadline = time.Now().Add(orDefault(r.Budget, defaultBudget))

	if err := r.removeLeavers(ctx, p.steps); err != nil {
		return err
	}
	if err := r.confirm(ctx, len(r.status.Failing), len(p.unmanaged)); err != nil {
		return err
	}
	if r.Domains && p.needsDomains() {
		p = decide(r.factsWithDomains(ctx))
	}
	r.status.Differing = p.differing
	r.applyChanges(ctx, p.steps)
	r.repeatRenames(ctx)
	// Rule 15: delete the outdated placeholder users. Only log a failure, because the next run tries again.
	if err := r.withdrawAll(ctx, outdated(r.facts, p)); err != nil {
		log.Print(err)
	}
	return r.announceAll(ctx, p.announce)
}

// Rule 10: applyChanges runs the steps other than removals. It skips the rest once the time budget is spent, because a
// long run would delay the next run's removals.
func (r *run) applyChanges(ctx context.Context, steps []step) {
	var wasted time.Duration
	for i, next := range steps {
		if next.action == actionRemove {
			continue
		}
		if r.isLate() {
			r.noteUnfinished(next)
			continue
		}
		start := time.Now()
		if !r.apply(ctx, next) {
			wasted += time.Since(start)
		}
		if wasted > orDefault(r.Budget, defaultBudget)/10 {
			r.applyShuffled(ctx, steps[i+1:])
			return
		}
	}
}

// Rule 10: declined and failed steps recur in each run, and in a fixed order they could always use up the budget before
// the same people. So applyShuffled takes a random order, with members before joiners, and tries at least one step.
func (r *run) applyShuffled(ctx context.Context, steps []step) {
	// Before Go 1.20, the global generator gives each process the same numbers.
	order := rand.New(rand.NewSource(time.Now().UnixNano())).Perm(len(steps))
	sort.SliceStable(order, func(i, j int) bool { return !r.isJoining(steps[order[i]]) && r.isJoining(steps[order[j]]) })
	for position, i := range order {
		if position > 0 && r.isLate() {
			r.noteUnfinished(steps[i])
		} else {
			r.apply(ctx, steps[i])
		}
	}
}

// apply runs a step, and returns true if it has committed.
func (r *run) apply(ctx context.Context, s step) bool {
	revision := r.revision
	if !r.attempt(ctx, s) {
		r.noteUnfinished(s)
	}
	return r.revision != revision
}

func (p plan) needsDomains() bool {
	for _, next := range p.steps {
		if next.action != actionRemove {
			return true
		}
	}
	return len(p.differing) > 0
}

// Rule 16: confirm tells Rollcall whether leavers lost access. It sends nothing if the report is unchanged, or if
// another run has changed this customer's links meanwhile.
func (r *run) confirm(ctx context.Context, remaining, unmanaged int) error {
	newest := r.lastReport.Newest
	if newest == nil || r.lastReport.outcome == (outcome{true, *newest, remaining, unmanaged}) {
		return nil
	}
	known, err := r.readCustomer(ctx, r.org)
	if err != nil || known != r.customer {
		return err
	}
	body := map[string]any{"connected": true, "sequence": *newest, "remaining": remaining, "unmanaged": unmanaged}
	r.impatient().requestReport(ctx, "PUT", r.org, body)
	// If the customer was disconnected meanwhile, report the disconnection again, because the request above may have
	// marked the customer as connected.
	if known, err = r.readCustomer(ctx, r.org); err == nil && known.directory == "" {
		return r.reportDisconnection(ctx, r.org)
	}
	return err
}

// Rule 15: withdrawAll deletes outdated placeholder users, which the mirror added so that the set-up page could list
// who would lose access. It skips any user that was added under another token name. Another application may rely on
// a placeholder, so only the one application with the option Report deletes any.
func (r *run) withdrawAll(ctx context.Context, ids []string) error {
	if !r.Report || len(ids) == 0 || r.status.Overtaken || r.isLate() {
		return nil
	}
	announced, err := r.readAnnouncedIDs(ctx, r.org)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if !announced[id] || r.isLate() {
			continue
		}
		if err := r.withdraw(ctx, r.org, id); err != nil {
			return err
		}
	}
	return nil
}

// Rule 9: announceAll adds a placeholder user to Rollcall for each of these members, so that the set-up page lists
// them as losing access. If the directory is frozen (read-only) or full, a later run adds the rest.
func (r *run) announceAll(ctx context.Context, logins []string) error {
	for _, login := range logins {
		if r.status.Overtaken || r.isLate() {
			break
		}
		err := r.announce(ctx, r.org, r.Members[login])
		if errors.Is(err, errLimited) {
			log.Print(err)
			break
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// removeLeavers runs the removal steps, and adds each leaver whose removal is unfinished to Failing.
func (r *run) removeLeavers(ctx context.Context, steps []step) error {
	var finished []step
	for _, next := range steps {
		if next.action != actionRemove {
			continue
		}
		if err := r.confirmRemoval(ctx, next); err != nil {
			return err
		}
		if r.remove(ctx, next.login, next.link.leaving()) {
			finished = append(finished, next)
		} else {
			r.noteUnfinished(next)
		}
	}
	if len(finished) == 0 {
		return nil
	}
	members, err := r.listMembers(ctx)
	if err != nil {
		return err
	}
	r.closeLinks(ctx, finished, members)
	return nil
}

// Rule 11: remove marks the link as leaving, and then calls Changed to end the membership. The mark is committed
// first, so that no new person is matched to the login if Changed fails.
func (r *run) remove(ctx context.Context, login string, mark link) bool {
	isMarked := r.Links[login] == mark || r.attempt(ctx, step{actionLink, login, mark, nil})
	return isMarked && r.attempt(ctx, step{actionRemove, login, mark, nil})
}

func (r *run) isLate() bool { return time.Now().After(r.deadline) }

// Rule 12: confirmRemoval looks the leaver up in Rollcall before the removal, because the list of people may be
// incomplete. If the lookup finds an active user who was not listed, the run fails, since the whole plan relies on
// that list.
func (r *run) confirmRemoval(ctx context.Context, s step) error {
	lookups := map[string]string{"id": s.link.ID, "externalId": s.link.Key}
	if s.link.Key == "" {
		lookups["email"] = r.Members[s.login].Email
		lookups["userName"] = r.Members[s.login].Email
	}
	for field, value := range lookups {
		active, err := r.findActive(ctx, r.org, field, value)
		if err != nil {
			return err
		}
		if active != nil && !r.isListed(*active) {
			return errIncomplete
		}
	}
	return nil
}

func (r *run) isListed(active user) bool {
	for _, person := range r.People {
		if person.ID == active.ID && person.Key == active.ExternalID {
			return true
		}
	}
	return false
}

// Rule 10: attempt runs a step, and only logs a failure, so that the other steps still run. The result is false
// if the step is left to the next run.
func (r *run) attempt(ctx context.Context, s step) bool {
	if r.status.Overtaken || (r.isJoining(s) && r.DomainsUnknown) {
		return false
	}
	start := time.Now()
	err := r.commit(ctx, s)
	switch {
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
		if s.login, err = r.newLogin(ctx, tx, *s.person); err != nil {
			return err
		}
	}
	if s.action == actionRename {
		err = r.App.(renamer).repeatRename(ctx, tx, r.org, s.login, *s.person)
	} else if s.action != actionLink {
		err = r.App.Changed(ctx, tx, r.org, s.login, s.person)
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
	r.saved[s.login] = true
	return nil
}

// Rule 8: newLogin calls Create, and returns the new member's login. It rejects the login of a current or former
// member of this customer, because that login belongs to another person.
func (r *run) newLogin(ctx context.Context, tx *sql.Tx, person Person) (string, error) {
	login, err := r.App.Create(ctx, tx, r.org, person)
	if err != nil {
		return "", err
	}
	if login == "" || r.hasLink(login) || has(r.Members, login) {
		return "", errDeclined
	}
	return login, nil
}

func (r *run) isJoining(s step) bool { return s.person != nil && !has(r.Members, s.login) }

func (r *run) noteUnfinished(s step) {
	if r.isJoining(s) {
		r.status.Pending = append(r.status.Pending, *s.person)
	} else if s.action != actionLink {
		r.status.Failing = append(r.status.Failing, s.login)
	}
}

// Rule 11: closeLinks records a removal as finished only if List no longer returns the member, because Changed may
// have silently done nothing.
func (r *run) closeLinks(ctx context.Context, removals []step, members map[string]Member) {
	for _, removal := range removals {
		if has(members, removal.login) {
			r.status.Failing = append(r.status.Failing, removal.login)
		} else {
			r.attempt(ctx, step{actionLink, removal.login, removal.link, nil})
		}
	}
}

func orDefault(value, fallback time.Duration) time.Duration {
	if value == 0 {
		return fallback
	}
	return value
}

// Rule 19: a renamer is an App that is made from a LoginStore, and so can repeat a rename alone.
type renamer interface {
	// emailOf returns the member's verified email in lower case, or "".
	emailOf(ctx context.Context, tx *sql.Tx, org, login string) (string, error)
	// repeatRename writes the person's email, or returns errDeclined if a rule forbids that.
	repeatRename(ctx context.Context, tx *sql.Tx, org, login string, person Person) error
}

// repeatRenames tries the skipped renames again. One that fails or is declined stays in Differing. The order is random,
// so that those cannot always use up the budget before the same member.
func (r *run) repeatRenames(ctx context.Context) {
	if !implementsRenamer(r.App) || len(r.status.Differing) == 0 {
		return
	}
	steps := r.skippedRenames()
	for _, i := range rand.New(rand.NewSource(time.Now().UnixNano())).Perm(len(steps)) {
		revision := r.revision
		if !r.isLate() && r.attempt(ctx, steps[i]) && r.revision != revision {
			delete(r.status.Differing, steps[i].login)
		}
	}
}

func implementsRenamer(app App) bool {
	_, renames := app.(renamer)
	return renames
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
			steps = append(steps, step{actionRename, login, stored, person})
		}
	}
	return steps
}

// linkAfter returns the link to save once the step's callback has run. The plan cannot know whether a rename succeeds.
// A mark that outlasted a successful one would undo an email that the member then changes by hand.
func (r *run) linkAfter(ctx context.Context, tx *sql.Tx, s step) (link, error) {
	app, renames := r.App.(renamer)
	if !renames || !r.mayRename(s) {
		return s.link, nil
	}
	email, err := app.emailOf(ctx, tx, r.org, s.login)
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

// A Dialect is a kind of database.
type Dialect int

// The supported databases.
const (
	PostgreSQL Dialect = iota
	MariaDB
	MySQL
	SQLite // Set the driver's busy timeout, so that overlapping runs wait for each other.
)

// Bind turns each question mark of a query into the database's placeholder.
func (d Dialect) Bind(query string) string {
	for n := 1; d == PostgreSQL && strings.Contains(query, "?"); n++ {
		query = strings.Replace(query, "?", fmt.Sprintf("$%d", n), 1)
	}
	return query
}

// Migrate creates the mirror's two tables, unless they exist. It can be called at each start.
//
// Two columns carry more than their names say. A negative revision is the negated time of a disconnection that
// Rollcall has not acknowledged. A link's state may end in "?" and "!", which mark an email that may be outdated.
func (m Mirror) Migrate(ctx context.Context) error {
	id := "serial"
	if m.Dialect == SQLite {
		id = "integer"
	}
	// The default collation of these two databases ignores case, and so could confuse two ids.
	collation := map[Dialect]string{MariaDB: " COLLATE utf8mb4_nopad_bin", MySQL: " COLLATE utf8mb4_0900_bin"}
	for _, query := range []string{
		`CREATE TABLE IF NOT EXISTS rollcall_directories (customer varchar(63) PRIMARY KEY,
			directory text NOT NULL, revision bigint NOT NULL DEFAULT 0)`,
		`CREATE TABLE IF NOT EXISTS rollcall_links (id ` + id + ` PRIMARY KEY, customer varchar(63) NOT NULL,
			login varchar(255) NOT NULL, user_id text NOT NULL, user_key text NOT NULL, state text NOT NULL,
			UNIQUE (customer, login))` + collation[m.Dialect],
	} {
		_, err := m.DB.ExecContext(ctx, query)
		if err != nil {
			// If two processes create a table at once, PostgreSQL fails one of them. That one now finds the table.
			_, err = m.DB.ExecContext(ctx, query)
		}
		if err != nil {
			return fmt.Errorf("rollcall: Migrate: %w", err)
		}
	}
	return nil
}

// Customers returns the customers for which to call CatchUp. Disconnected ones are included, because a run may have to
// repeat their disconnection.
func (m Mirror) Customers(ctx context.Context) ([]string, error) {
	rows, err := m.DB.QueryContext(ctx, "SELECT customer FROM rollcall_directories ORDER BY customer")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var customers []string
	for rows.Next() {
		var org string
		if err := rows.Scan(&org); err != nil {
			return nil, err
		}
		customers = append(customers, org)
	}
	return customers, rows.Err()
}

type customer struct {
	directory string // The directory's creation time, or "" if the customer is not connected.
	// The revision rises with each change of the links. While Rollcall has not acknowledged a disconnection, the
	// revision is the negated time of that call, in milliseconds since 1970.
	revision int64
}

func (m Mirror) readCustomer(ctx context.Context, org string) (customer, error) {
	db, end, err := m.beginReading(ctx)
	if err != nil {
		return customer{}, fmt.Errorf("rollcall: check Dialect, and the database's connection: %w", err)
	}
	defer end()
	return m.customerIn(ctx, db, org)
}

func (m Mirror) customerIn(ctx context.Context, db reader, org string) (customer, error) {
	var known customer
	query := m.Dialect.Bind("SELECT directory, revision FROM rollcall_directories WHERE customer = ?")
	err := db.QueryRowContext(ctx, query, org).Scan(&known.directory, &known.revision)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return known, fmt.Errorf("rollcall: check Dialect, and that the guide's tables exist: %w", err)
	}
	return known, nil
}

// follow stores the creation time of the customer's directory, or an empty string to disconnect. It also clears the
// user id, external ID and state in each of the customer's links, but keeps the rows. The rows record which logins
// have been used, so that rule 8 never gives a former member's login to a new person.
func (m Mirror) follow(ctx context.Context, org, created string) error {
	onConflict := "ON CONFLICT (customer) DO UPDATE SET"
	if m.Dialect == MariaDB || m.Dialect == MySQL {
		onConflict = "ON DUPLICATE KEY UPDATE"
	}
	tx, err := m.DB.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	query := "INSERT INTO rollcall_directories (customer, directory) VALUES (?, ?) " +
		onConflict + " directory = ?, revision = rollcall_directories.revision + 1"
	if _, err := tx.ExecContext(ctx, m.Dialect.Bind(query), org, created, created); err != nil {
		return err
	}
	query = "UPDATE rollcall_links SET user_id = '', user_key = '', state = '' WHERE customer = ?"
	if _, err := tx.ExecContext(ctx, m.Dialect.Bind(query), org); err != nil {
		return err
	}
	return tx.Commit()
}

// nowMs reads the database's clock, which all hosts of the application share.
func (m Mirror) nowMs(ctx context.Context) (ms int64, err error) {
	if m.Dialect == SQLite {
		return time.Now().UnixMilli(), nil
	}
	query := "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(3)) DIV 1000"
	if m.Dialect == PostgreSQL {
		query = "SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint"
	}
	err = m.DB.QueryRowContext(ctx, query).Scan(&ms)
	return ms, err
}

// settleDisconnection makes the revision positive again. A failure is only logged, because the next run tries again.
func (m Mirror) settleDisconnection(ctx context.Context, org string, calledMs int64) {
	tx, end, err := m.beginLimited(ctx, lockPatience)
	if err == nil {
		defer end()
		query := "UPDATE rollcall_directories SET revision = -revision WHERE customer = ? AND revision = ?"
		_, err = tx.ExecContext(ctx, m.Dialect.Bind(query), org, -calledMs)
	}
	if err == nil {
		err = tx.Commit()
	}
	if err != nil {
		log.Printf("rollcall: %s: %v", org, err)
	}
}

// lockPatience is the time for which a run waits for locks. The steps that end in a lock timeout use it up.
const lockPatience = 5 * time.Second

// MySQL's driver has no method for an error's number, and a callback may pass on only the text of an error.
var lockTimeoutText = regexp.MustCompile(`^Error 1205( \(HY000\))?: |Lock wait timeout exceeded|due to lock timeout`)

// Rule 17: isLockTimeout looks for PostgreSQL's state 55P03 or MySQL's error 1205, in an error and all that it wraps.
func isLockTimeout(err error) bool {
	if err == nil {
		return false
	}
	if coded, ok := err.(interface{ SQLState() string }); ok && coded.SQLState() == "55P03" {
		return true
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, one := range joined.Unwrap() {
			if isLockTimeout(one) {
				return true
			}
		}
	}
	return lockTimeoutText.MatchString(err.Error()) || isLockTimeout(errors.Unwrap(err))
}

// A reader is a *sql.DB or a *sql.Tx.
type reader interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// Rule 17: beginReading limits the wait for a locked table. It begins no transaction in SQLite, where that may lock
// the whole database.
func (m Mirror) beginReading(ctx context.Context) (db reader, end func(), err error) {
	if m.Dialect == SQLite {
		return m.DB, func() {}, nil
	}
	return m.beginLimited(ctx, lockPatience)
}

// Rule 17: beginLimited begins a transaction that waits for a lock no longer than the limit, so that a locked row or
// table does not hold up the job's next customers. The function "end" rolls back unless there was a commit.
func (m Mirror) beginLimited(ctx context.Context, limit time.Duration) (tx *sql.Tx, end func(), err error) {
	if limit < time.Millisecond {
		limit = time.Millisecond // To PostgreSQL, 0 means no limit.
	}
	if m.Dialect == MariaDB || m.Dialect == MySQL {
		return m.beginInMySQL(ctx, int64(limit/time.Second))
	}
	if tx, err = m.DB.BeginTx(ctx, nil); err != nil {
		return nil, nil, err
	}
	if m.Dialect == PostgreSQL {
		query := fmt.Sprintf("SELECT set_config('lock_timeout', '%[1]dms', true) "+
			"WHERE current_setting('lock_timeout')::interval NOT BETWEEN '1ms' AND '%[1]dms'", limit.Milliseconds())
		if _, err := tx.ExecContext(ctx, query); err != nil {
			tx.Rollback()
			return nil, nil, err
		}
	}
	return tx, func() { tx.Rollback() }, nil
}

// MySQL has one limit for rows and one for tables, and both outlast the transaction. So beginInMySQL keeps the
// connection until "end" has restored them, even if the context is cancelled. Only MariaDB accepts a limit of 0.
func (m Mirror) beginInMySQL(ctx context.Context, seconds int64) (tx *sql.Tx, end func(), err error) {
	const set = "SET SESSION innodb_lock_wait_timeout = %d, lock_wait_timeout = %d"
	conn, err := m.DB.Conn(ctx)
	if err != nil {
		return nil, nil, err
	}
	var forRows, forTables, lowest int64
	query := "SELECT @@innodb_lock_wait_timeout, @@lock_wait_timeout, VERSION() NOT LIKE '%MariaDB%'"
	if err := conn.QueryRowContext(ctx, query).Scan(&forRows, &forTables, &lowest); err != nil {
		conn.Close()
		return nil, nil, err
	}
	end = func() {
		if tx != nil {
			tx.Rollback()
		}
		if _, err := conn.ExecContext(context.Background(), fmt.Sprintf(set, forRows, forTables)); err != nil {
			conn.Raw(func(any) error { return driver.ErrBadConn }) // This keeps the connection out of the pool.
		}
		conn.Close()
	}
	if seconds < lowest {
		seconds = lowest
	}
	_, err = conn.ExecContext(ctx, fmt.Sprintf(set, least(seconds, forRows), least(seconds, forTables)))
	if err == nil {
		tx, err = conn.BeginTx(ctx, nil)
	}
	if err != nil {
		end()
		return nil, nil, err
	}
	return tx, end, nil
}

func least(first, second int64) int64 {
	if first < second {
		return first
	}
	return second
}

func (m Mirror) readLinks(ctx context.Context, org string) (map[string]link, error) {
	db, end, err := m.beginReading(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	query := "SELECT login, user_id, user_key, state FROM rollcall_links WHERE customer = ?"
	rows, err := db.QueryContext(ctx, m.Dialect.Bind(query), org)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	links := map[string]link{}
	for rows.Next() {
		var login string
		var stored link
		if err := rows.Scan(&login, &stored.ID, &stored.Key, &stored.State); err != nil {
			return nil, err
		}
		links[login] = stored
	}
	return links, rows.Err()
}

// Rule 13: advance increments the revision, which locks the customer's row until the commit. It fails if another
// run has written meanwhile, because this run's plan is then outdated and could readmit a leaver.
func (r *run) advance(ctx context.Context, tx *sql.Tx) error {
	query := "UPDATE rollcall_directories SET revision = revision + 1 WHERE customer = ? AND revision = ?"
	result, err := tx.ExecContext(ctx, r.Dialect.Bind(query), r.org, r.revision)
	if err != nil {
		return err
	}
	count, err := result.RowsAffected()
	if err == nil && count == 0 {
		return errOvertaken
	}
	return err
}

// saveLink inserts or updates a link. It avoids an upsert, which could overwrite another login's link if the login
// column is case-insensitive.
func (r *run) saveLink(ctx context.Context, tx *sql.Tx, login string, l link) error {
	query := "INSERT INTO rollcall_links (user_id, user_key, state, customer, login) VALUES (?, ?, ?, ?, ?)"
	if r.hasLink(login) {
		query = "UPDATE rollcall_links SET user_id = ?, user_key = ?, state = ? WHERE customer = ? AND login = ?"
	}
	_, err := tx.ExecContext(ctx, r.Dialect.Bind(query), l.ID, l.Key, l.State, r.org, login)
	return err
}

type directory struct {
	Created  string
	Live     bool
	WasLive  bool `json:"was_live"`
	Warnings []struct{ Kind, Message string }
}

func (d directory) isComplete() bool {
	for _, warning := range d.Warnings {
		if warning.Kind == "" {
			return false
		}
	}
	return d.Created != "" && d.Warnings != nil
}

func (d directory) isRestored() bool {
	for _, warning := range d.Warnings {
		if warning.Kind == "restored" {
			return true
		}
	}
	return false
}

type user struct{ ID, ExternalID, Name, Email, UserName string }

// access is an answer of /access, or an item of /access-list.
type access struct {
	User      user
	Roles     []string
	Confirmed bool
	Allowed   *bool
	Reason    string // Reason and Status are set if access is denied.
	Status    int
}

func (a access) isComplete() bool {
	for _, role := range a.Roles {
		if role == "" {
			return false
		}
	}
	return a.User.ID != ""
}

func (a access) person() Person {
	fields := []string{a.User.Name, a.User.Email, a.User.UserName}
	if a.Roles != nil {
		fields = append(fields, strings.Join(a.Roles, "\n"))
	}
	return Person{
		ID:        a.User.ID,
		Key:       a.User.ExternalID,
		Name:      a.User.Name,
		Email:     lower(a.User.Email),
		UserName:  lower(a.User.UserName),
		Roles:     a.Roles,
		Confirmed: a.Confirmed,
		Version:   fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(fields, "\x00")))),
	}
}

// lower converts to lower case, but keeps the Turkish İ distinct from i, so that two people's emails stay
// different.
func lower(address string) string {
	return strings.ToLower(strings.ReplaceAll(address, "\u0130", "i\u0307"))
}

func pathOf(org string) string { return "/directories/" + url.PathEscape(org) }

func (m Mirror) createDirectory(ctx context.Context, org string, options Options) error {
	body := map[string]any{"leavers_lose_groups": options.Provider == "okta"}
	if options.Name != "" {
		body["display_name"] = options.Name
	}
	for field, value := range options.Settings {
		body[field] = value
	}
	body["name"] = org
	body["provider"] = options.Provider
	body["match"] = "externalId"
	body["live"] = false
	body["checks_sign_ins"] = false
	return m.request(ctx, "POST", "/directories", body, new(any), http.StatusConflict)
}

func (m Mirror) createSetupLink(ctx context.Context, org string, options Options) (string, error) {
	body := map[string]any{"name": "set-up", "role": "setup", "directory": org, "may_map": true}
	if options.ReturnURL != "" {
		body["return_url"] = options.ReturnURL
	}
	if options.Contact != "" {
		body["contact"] = options.Contact
	}
	var token struct{ URL string }
	err := m.request(ctx, "POST", "/tokens", body, &token)
	if m.Domains {
		return strings.Replace(token.URL, "#", "?domains#", 1), err
	}
	return token.URL, err
}

// maxNameBytes is the length of the longest name that Rollcall accepts.
const maxNameBytes = 1024

// Rule 9: announce adds a placeholder user to Rollcall for the member, so that the set-up page lists the member as
// losing access. Members choose their own names, so the email replaces a name that Rollcall refuses. If Rollcall
// rejects the email as taken or invalid, the member is not listed.
func (m Mirror) announce(ctx context.Context, org string, member Member) error {
	path := pathOf(org) + "/users"
	body := map[string]any{"name": member.Name, "email": member.Email}
	if strings.TrimSpace(member.Name) != "" && len(member.Name) <= maxNameBytes {
		var answer struct{ Status int }
		err := m.request(ctx, "POST", path, body, &answer,
			http.StatusBadRequest, http.StatusConflict, http.StatusUnprocessableEntity)
		isRefused := answer.Status == http.StatusBadRequest || answer.Status == http.StatusUnprocessableEntity
		if !isRefused {
			return err
		}
	}
	body["name"] = member.Email
	return m.request(ctx, "POST", path, body, new(any), http.StatusConflict, http.StatusUnprocessableEntity)
}

// readAnnouncedIDs returns the ids of the placeholder users that the method announce has added, or none if the
// cluster is older than 0.11.0.
func (m Mirror) readAnnouncedIDs(ctx context.Context, org string) (map[string]bool, error) {
	var answer json.RawMessage
	err := m.request(ctx, "GET", pathOf(org)+"/announcements", nil, &answer, http.StatusNotFound)
	if err != nil || isNotFound(answer) {
		return nil, err
	}
	var users []struct{ ID json.Number }
	if json.Unmarshal(answer, &users) != nil || users == nil {
		return nil, errIncomplete
	}
	ids := map[string]bool{}
	for _, one := range users {
		if one.ID == "" {
			return nil, errIncomplete
		}
		ids[one.ID.String()] = true
	}
	return ids, nil
}

func isNotFound(answer json.RawMessage) bool {
	var problem struct{ Status int }
	return json.Unmarshal(answer, &problem) == nil && problem.Status == http.StatusNotFound
}

// withdraw deletes a placeholder user that the method announce has added. It ignores a 404, which means that the user
// is already deleted or is no longer a placeholder. For example, the provider may have assigned the user meanwhile.
func (m Mirror) withdraw(ctx context.Context, org, id string) error {
	return m.request(ctx, "DELETE", pathOf(org)+"/announcements/"+id, nil, new(any), http.StatusNotFound)
}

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
	Newest   *int64 // The sequence number of the directory's newest event, or nil if it is unknown.
	Received time.Time
	Status   int       // The status of an answer that has no report.
	date     time.Time // The answer's header Date, or the zero time.
}

// impatient returns a copy with a fifth of the timeout. A run uses the copy for requests to /report, so that a slow
// answer does not delay the removal of leavers for long.
func (m Mirror) impatient() Mirror {
	m.Timeout = orDefault(m.Timeout, defaultTimeout) / 5
	return m
}

// Rule 16: requestReport reads or writes the report of removals, if the option Report is set. It ignores 403 and 404,
// which come from a cluster that is too old for reports. It also ignores 409, which means that another run has sent a
// newer report. Other failures are only logged.
func (m Mirror) requestReport(ctx context.Context, method, org string, body map[string]any) report {
	if !m.Report {
		return report{}
	}
	var answer report
	err := m.request(ctx, method, pathOf(org)+"/report", body, &answer,
		http.StatusForbidden, http.StatusNotFound, http.StatusConflict)
	if err != nil {
		log.Print(err)
		return report{}
	}
	return answer
}

func (m Mirror) readDirectory(ctx context.Context, org string) (directory, error) {
	var found directory
	err := m.request(ctx, "GET", pathOf(org), nil, &found)
	if err == nil && !found.isComplete() {
		err = errIncomplete
	}
	return found, err
}

// readDomains returns each spelling of the verified domains, or nil unless the option Domains is set.
func (m Mirror) readDomains(ctx context.Context, org string) ([]string, error) {
	if !m.Domains {
		return nil, nil
	}
	var answer json.RawMessage
	if err := m.request(ctx, "GET", pathOf(org)+"/domains", nil, &answer, http.StatusNotFound); err != nil {
		return nil, err
	}
	if isNotFound(answer) {
		return nil, errNoDomains
	}
	var claims []struct {
		Name        string
		UnicodeName string `json:"unicode_name"`
		Verified    *bool
	}
	if json.Unmarshal(answer, &claims) != nil || claims == nil {
		return nil, errIncomplete
	}
	domains := []string{}
	for _, claim := range claims {
		if claim.Name == "" || claim.Verified == nil {
			return nil, errIncomplete
		}
		if !*claim.Verified {
			continue
		}
		domains = append(domains, claim.Name)
		if claim.UnicodeName != "" {
			domains = append(domains, claim.UnicodeName)
		}
	}
	return domains, nil
}

func (m Mirror) readPeople(ctx context.Context, org string) ([]Person, error) {
	answers, err := readPages[access](ctx, m, pathOf(org)+"/access-list?limit=1000", "users")
	if err != nil {
		return nil, err
	}
	var people []Person
	for _, answer := range answers {
		if !answer.isComplete() {
			return nil, errIncomplete
		}
		people = append(people, answer.person())
	}
	return people, nil
}

// Rule 2: readIDsWithoutEmail finds the unassigned people who have no email. The list of people shows the userName as
// their email, and only the list of unassigned users tells the two cases apart.
func (m Mirror) readIDsWithoutEmail(ctx context.Context, org string, people []Person) ([]string, error) {
	mayExist := false
	for _, person := range people {
		mayExist = mayExist || (person.Key == "" && person.Email == person.UserName)
	}
	if !mayExist {
		return nil, nil
	}
	var users []struct {
		ID    json.Number
		Email string
	}
	if err := m.request(ctx, "GET", pathOf(org)+"/users?claimed=false", nil, &users); err != nil {
		return nil, err
	}
	if users == nil {
		return nil, errIncomplete
	}
	var ids []string
	for _, one := range users {
		if one.ID == "" {
			return nil, errIncomplete
		}
		if one.Email == "" {
			ids = append(ids, one.ID.String())
		}
	}
	return ids, nil
}

// A userProfile is an item of /profiles.
type userProfile struct {
	identity
	Attributes map[string]*string
	Manager    identity // Empty if Rollcall has found no manager.
}

// decode returns false if a field is missing or has a wrong type. Decoding into a struct would take a missing field
// for null.
func (p *userProfile) decode(fields map[string]json.RawMessage) bool {
	var manager map[string]json.RawMessage
	if json.Unmarshal(fields["attributes"], &p.Attributes) != nil || p.Attributes == nil {
		return false
	}
	if json.Unmarshal(fields["manager"], &manager) != nil || (manager != nil && !p.Manager.decode(manager)) {
		return false
	}
	return p.identity.decode(fields) && p.ID != ""
}

func (i *identity) decode(fields map[string]json.RawMessage) bool {
	return json.Unmarshal(fields["id"], &i.ID) == nil && json.Unmarshal(fields["externalId"], &i.ExternalID) == nil
}

func (m Mirror) readProfiles(ctx context.Context, org string) ([]userProfile, error) {
	items, err := readPages[map[string]json.RawMessage](ctx, m, pathOf(org)+"/profiles?limit=1000", "users")
	if err != nil {
		return nil, err
	}
	users := make([]userProfile, len(items))
	for i, fields := range items {
		if !users[i].decode(fields) {
			return nil, errIncomplete
		}
	}
	return users, nil
}

func (m Mirror) readLeavers(ctx context.Context, org string) ([]leaver, error) {
	type event struct {
		Type string
		Data struct {
			User      *user
			Withdrawn bool
		}
	}
	events, err := readPages[event](ctx, m, pathOf(org)+"/events?type=user.deleted", "events")
	if err != nil {
		return nil, err
	}
	var inactive []struct {
		ID    json.Number
		Email string
	}
	if err := m.request(ctx, "GET", pathOf(org)+"/users?active=false", nil, &inactive); err != nil {
		return nil, err
	}
	if inactive == nil {
		return nil, errIncomplete
	}
	var leavers []leaver
	for _, one := range events {
		// Skip other events, such as the notice that older events have expired.
		if one.Type != "" && one.Type != "user.deleted" {
			continue
		}
		deleted := one.Data.User
		if deleted == nil || deleted.ID == "" {
			return nil, errIncomplete
		}
		// Skip placeholder users that the mirror itself has deleted ("withdrawn"), because they are not leavers.
		if !one.Data.Withdrawn {
			leavers = append(leavers, leaver{deleted.ID, lower(deleted.Email), deleted.ExternalID, false})
		}
	}
	for _, one := range inactive {
		if one.ID == "" {
			return nil, errIncomplete
		}
		leavers = append(leavers, leaver{one.ID.String(), lower(one.Email), "", true})
	}
	return leavers, nil
}

// addLeaversKeys fetches the external ID of each leaver whose link lacks it. Rule 3 needs these IDs, and the list
// of inactive users does not include them.
func (r *run) addLeaversKeys(ctx context.Context) error {
	ids := map[string]bool{}
	for _, stored := range r.Links {
		if stored.awaitsKey() {
			ids[stored.ID] = true
		}
	}
	for i, one := range r.Leavers {
		if one.Key != "" || !ids[one.ID] {
			continue
		}
		var answer access
		path := pathOf(r.org) + "/access?id=" + url.QueryEscape(one.ID)
		if err := r.request(ctx, "GET", path, nil, &answer, http.StatusNotFound); err != nil {
			return err
		}
		if answer.User.ID == "" && answer.Reason != "no_user" {
			return errIncomplete
		}
		r.Leavers[i].Key = answer.User.ExternalID
	}
	return nil
}

// findActive looks up an active user by a field's value. It returns nil if Rollcall says that the value does not
// identify exactly one active user.
func (m Mirror) findActive(ctx context.Context, org, field, value string) (*user, error) {
	if value == "" {
		return nil, nil
	}
	var answer access
	path := pathOf(org) + "/access?" + field + "=" + url.QueryEscape(value)
	err := m.request(ctx, "GET", path, nil, &answer, http.StatusNotFound, http.StatusConflict)
	switch {
	case err != nil:
		return nil, err
	case answer.Reason == "no_user" || answer.Status == http.StatusConflict:
		return nil, nil
	case answer.Allowed == nil:
		return nil, errIncomplete
	case *answer.Allowed:
		return &answer.User, nil
	default:
		return nil, nil
	}
}

// readPages reads a whole list. Even a short or empty page may be followed by more, so only "more": false ends a
// list.
func readPages[T any](ctx context.Context, m Mirror, path, field string) ([]T, error) {
	var all []T
	for since := ""; ; {
		var page map[string]json.RawMessage
		if err := m.request(ctx, "GET", path+since, nil, &page); err != nil {
			return nil, err
		}
		var items []T
		if json.Unmarshal(page[field], &items) != nil || items == nil {
			return nil, errIncomplete
		}
		all = append(all, items...)
		if string(page["more"]) == "false" {
			return all, nil
		}
		var cursor string
		if string(page["more"]) != "true" || json.Unmarshal(page["next"], &cursor) != nil || cursor == "" {
			return nil, errIncomplete
		}
		next := "&since=" + url.QueryEscape(cursor)
		if next == since {
			return nil, errIncomplete
		}
		since = next
	}
}

// request decodes a successful answer, or one with a tolerated status, into result.
func (m Mirror) request(ctx context.Context, method, path string, body map[string]any, result any, tolerated ...int) error {
	route, _, _ := strings.Cut(path, "?") // Keep the query out of errors, because it may hold an email.
	response, text, err := m.send(ctx, method, path, body)
	if err != nil {
		return fmt.Errorf("rollcall: %s %s: %w; %s", method, route, err, adviceFor(0))
	}
	if answer, isReport := result.(*report); isReport {
		answer.date, _ = http.ParseTime(response.Header.Get("Date")) // A proxy may omit the header.
	}
	status := response.StatusCode
	isAccepted := status/100 == 2
	for _, other := range tolerated {
		isAccepted = isAccepted || status == other
	}
	if !isAccepted {
		var problem struct{ Detail string }
		_ = json.Unmarshal(text, &problem) // Ignore a failure, because a proxy's error page is not JSON.
		detail := strings.ReplaceAll(problem.Detail, m.Token, "")
		if status == http.StatusTooManyRequests || status == http.StatusInsufficientStorage {
			return fmt.Errorf("rollcall: %s %s: status %d %s; %w", method, route, status, detail, errLimited)
		}
		return fmt.Errorf("rollcall: %s %s: status %d %s; %s", method, route, status, detail, adviceFor(status))
	}
	if status == http.StatusNoContent && (method == "PUT" || method == "DELETE") {
		text = []byte(`{"status":204}`) // This lets the caller tell a success from a tolerated failure.
	}
	if json.Unmarshal(text, result) != nil {
		return errIncomplete
	}
	return nil
}

func (m Mirror) send(ctx context.Context, method, path string, body map[string]any) (*http.Response, []byte, error) {
	var content bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&content).Encode(body); err != nil {
			return nil, nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, strings.TrimRight(m.URL, "/")+path, &content)
	if err != nil {
		return nil, nil, err
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(m.Token))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "rollcall-mirror-go/"+Version)
	client := http.Client{
		Timeout: orDefault(m.Timeout, defaultTimeout),
		// Do not follow redirects, because they could send the token to another server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, nil, errors.Unwrap(err) // Drop the URL from the error, because it may hold an email.
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response, text, err
}

func adviceFor(status int) string {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden:
		return "check that the token is valid and has the role support"
	case http.StatusNotFound:
		return "check Rollcall's URL, or connect again if the directory was deleted"
	case http.StatusBadRequest, http.StatusUnprocessableEntity:
		return "correct the call's arguments"
	default:
		return "check Rollcall's URL and health, and try again"
	}
}
