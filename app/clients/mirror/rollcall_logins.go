// Code generated from app/clients/go. DO NOT EDIT.
// This file needs rollcall.go.

// SPDX-License-Identifier: Apache-2.0

// A LoginStore only reads and writes the application's tables. The mirror adds the rules that keep a stranger or a
// former employee out of a login, which Rollcall's docs/reference/logins.md lists.

package rollcall

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"reflect"
	"sort"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// A Querier is the mirror's transaction. A store must run all its statements on it, or they would commit separately.
// Both *sql.Tx and *sql.DB are Queriers, and GORM and sqlc accept one as their connection.
type Querier interface {
	ExecContext(ctx context.Context, query string, arguments ...any) (sql.Result, error)
	PrepareContext(ctx context.Context, query string) (*sql.Stmt, error)
	QueryContext(ctx context.Context, query string, arguments ...any) (*sql.Rows, error)
	QueryRowContext(ctx context.Context, query string, arguments ...any) *sql.Row
}

// A LoginRow describes a login, which is an account of the application. Fill in every field.
type LoginRow struct {
	ID       string
	Email    sql.NullString
	Name     string
	Verified bool // True if the login's user has proved that they receive mail at Email.
	Staff    bool // True if the login has rights beyond its memberships, as a superuser has.
	// Roles maps each of the login's customers to its roles there. The login is a member if the customer's key is
	// present, also with an empty list, or while suspended. Report the role of a customer's owners as "owner".
	Roles map[string][]string
}

func (l LoginRow) isMemberOf(org string) bool { return has(l.Roles, org) }

func (l LoginRow) isOwnerOf(org string) bool { return includes(l.Roles[org], ownerRole) }

func (l LoginRow) isMemberElsewhere(org string) bool {
	for other := range l.Roles {
		if other != org {
			return true
		}
	}
	return false
}

// email returns "" for NULL, whatever text the store has left in the field.
func (l LoginRow) email() string {
	if !l.Email.Valid {
		return ""
	}
	return l.Email.String
}

// A LoginStore reads and writes the application's logins and memberships, and decides nothing. The argument "org" is a
// customer's id, and "id" is a login's. The tables need unique indexes on the email and on the membership.
//
// A store may also implement SeatLimiter, NameSetter and SyncListener. Test it with CheckLogins.
type LoginStore interface {
	// Members returns all of the customer's members, also suspended ones. Roles may omit the other customers.
	Members(ctx context.Context, db Querier, org string) ([]LoginRow, error)
	// Login returns the login with its roles at all customers. It returns nil and no error if the login is unknown or
	// anonymised, or if the application has replaced its email.
	Login(ctx context.Context, db Querier, org, id string) (*LoginRow, error)
	// Holders returns the ids of all logins that have this lower-case email in any spelling, verified or not, or that
	// can sign in by it. It may return too many, but never too few.
	Holders(ctx context.Context, db Querier, org, email string) ([]string, error)
	// AddLogin adds a verified login without a usable password, and returns its id.
	AddLogin(ctx context.Context, db Querier, org, email, name string) (string, error)
	// SetEmail stores the email and marks it as verified, in one write. The login gives up its old email.
	SetEmail(ctx context.Context, db Querier, org, id, email string) error
	// EndCredentials ends whatever signs the login in by itself: its password, sessions, passkeys, linked sign-ins,
	// API keys, further addresses, and pending resets and changes of email. It keeps mere second factors.
	EndCredentials(ctx context.Context, db Querier, org, id string) error
	// AddMember adds the membership, or revives a removed one. With one role for each member, store the first.
	AddMember(ctx context.Context, db Querier, org, id string, roles []string) error
	// SetRoles writes newRoles only where the roles still are oldRoles, because the member may just have become an
	// owner. Put that condition into the statement that writes.
	SetRoles(ctx context.Context, db Querier, org, id string, oldRoles, newRoles []string) error
	// RemoveMember ends the membership, which may already be gone, and the member's API keys at this customer. Members
	// and Login omit the membership afterwards. An owner whom it cannot remove must stay in both.
	RemoveMember(ctx context.Context, db Querier, org, id string) error
}

// A SeatLimiter is a LoginStore that limits the number of members.
type SeatLimiter interface {
	// HasSeat reports whether the customer may have one more member.
	HasSeat(ctx context.Context, db Querier, org string) (bool, error)
}

// A NameSetter is a LoginStore whose names follow the identity provider.
type NameSetter interface {
	// SetName stores the login's name.
	SetName(ctx context.Context, db Querier, org, id, name string) error
}

// A SyncListener is a LoginStore that keeps further data about members, such as teams or profiles.
type SyncListener interface {
	// Synced runs after a member was added, updated or removed, in the same transaction. For a leaver, person is nil.
	Synced(ctx context.Context, db Querier, org, id string, person *Person) error
}

// LoginOptions holds the settings of NewLoginsMirror.
type LoginOptions struct {
	Logins LoginStore
	Roles  []string // The roles that a provider may give, from the highest to the default. Never "owner".
	Guest  string   // The role of guests, whom the provider does not manage. It is "guest" by default.
	// PublicMembers declares that anybody may become a member, as on a public forum. The default role may then be the
	// guests' role.
	PublicMembers bool
}

const ownerRole = "owner"

func (o LoginOptions) validate() error {
	switch {
	case o.Logins == nil:
		return errors.New("rollcall: Logins is nil; pass your implementation of LoginStore")
	case len(o.Roles) == 0 || includes(o.Roles, ""):
		return errors.New("rollcall: Roles must name the roles that a provider may give, from the highest to the default")
	case includes(o.Roles, ownerRole):
		return errors.New(`rollcall: remove "owner" from Roles, because only your application may name owners`)
	case o.Guest == ownerRole:
		return errors.New(`rollcall: Guest must not be "owner"; name the role that your guests have`)
	}
	return validateOptionalMethods(o.Logins)
}

// validateOptionalMethods finds an optional method that has a wrong signature or receiver. The compiler accepts such a
// method, and the mirror would silently ignore it.
func validateOptionalMethods(store LoginStore) error {
	methods := reflect.TypeOf(store)
	if methods.Kind() != reflect.Pointer {
		methods = reflect.PointerTo(methods)
	}
	const advice = "rollcall: give the store's method %s the signature of %s, and pass a pointer if its receiver is one"
	if _, exists := methods.MethodByName("HasSeat"); exists && !implements[SeatLimiter](store) {
		return fmt.Errorf(advice, "HasSeat", "SeatLimiter")
	}
	if _, exists := methods.MethodByName("SetName"); exists && !implements[NameSetter](store) {
		return fmt.Errorf(advice, "SetName", "NameSetter")
	}
	if _, exists := methods.MethodByName("Synced"); exists && !implements[SyncListener](store) {
		return fmt.Errorf(advice, "Synced", "SyncListener")
	}
	return nil
}

func implements[T any](store any) bool {
	_, fits := store.(T)
	return fits
}

// A LoginsMirror is a Mirror whose callbacks are made from a LoginStore, and which can accept invitations. Make it with
// NewLoginsMirror, and leave its fields App and Domains as they are.
type LoginsMirror struct {
	Mirror
	rules loginRules
}

// NewLoginsMirror returns a mirror with the settings of base, whose App must be nil. It always sets Domains, because
// the rules depend on the domains that a customer has verified.
func NewLoginsMirror(base Mirror, options LoginOptions) (LoginsMirror, error) {
	if base.App != nil {
		return LoginsMirror{}, errors.New("rollcall: remove App, because the callbacks are made from Logins")
	}
	if err := options.validate(); err != nil {
		return LoginsMirror{}, err
	}
	rules := loginRules{store: options.Logins, roles: append([]string{}, options.Roles...), guest: options.Guest}
	rules.dialect = base.Dialect
	rules.publicMembers = options.PublicMembers
	if rules.guest == "" {
		rules.guest = "guest"
	}
	base.App = rules
	base.Domains = true
	return LoginsMirror{Mirror: base, rules: rules}, nil
}

// loginRules implements App over a LoginStore.
type loginRules struct {
	store         LoginStore
	roles         []string
	guest         string
	dialect       Dialect
	publicMembers bool
}

// List omits each unverified email. Anybody can sign up with a colleague's email, and must not be matched by it.
func (r loginRules) List(ctx context.Context, db *sql.DB, org string) (map[string]Member, error) {
	m := Mirror{DB: db, Dialect: r.dialect}
	logins, err := readOnPrimary(ctx, m, func(tx Querier) ([]LoginRow, error) { return r.store.Members(ctx, tx, org) })
	if err != nil {
		return nil, err
	}
	members := make(map[string]Member, len(logins))
	for _, login := range logins {
		// Without the customer's roles, an owner would look like any member, and going live could remove them.
		if !login.isMemberOf(org) {
			return nil, fmt.Errorf("Members must give login %q the key %q in Roles, even without a role", login.ID, org)
		}
		member := Member{Name: login.Name, Keep: login.isOwnerOf(org) || includes(login.Roles[org], r.guest)}
		if login.Verified {
			member.Email = login.email()
		}
		members[login.ID] = member
	}
	return members, nil
}

// readOnPrimary reads in a transaction, because an ORM may send other reads to a replica that lags behind.
func readOnPrimary[T any](ctx context.Context, m Mirror, read func(Querier) (T, error)) (T, error) {
	tx, end, err := m.beginLimited(ctx, lockPatience)
	if err != nil {
		var nothing T
		return nothing, err
	}
	defer end()
	return read(tx)
}

// Create declines an email outside the verified domains, because a provider can send any email. It also declines an
// unverified login, which a stranger may have made.
func (r loginRules) Create(ctx context.Context, tx *sql.Tx, org string, person Person) (string, error) {
	if !Owns(ctx, person.Email) {
		return "", nil
	}
	if hasSeat, err := r.hasSeat(ctx, tx, org); err != nil || !hasSeat {
		return "", err
	}
	holders, err := r.store.Holders(ctx, tx, org, person.Email)
	if err != nil {
		return "", err
	}
	if len(holders) == 0 {
		return r.addLogin(ctx, tx, org, person.Email, person.Name)
	}
	login, err := r.usableHolder(ctx, tx, org, holders, person.Email)
	if err != nil || login == nil || !login.Verified {
		return "", err
	}
	return login.ID, nil
}

func (r loginRules) addLogin(ctx context.Context, tx Querier, org, email, name string) (string, error) {
	id, err := r.store.AddLogin(ctx, tx, org, email, name)
	if err == nil && id == "" {
		return "", errors.New("AddLogin must return the new login's id")
	}
	return id, err
}

// usableHolder returns the only login with this email, or nil if there is none that a customer may have. It compares
// the email again, because the database may ignore accents, and Holders also finds a login's further addresses.
func (r loginRules) usableHolder(ctx context.Context, tx Querier, org string, holders []string, email string) (*LoginRow, error) {
	if len(holders) == 0 || includesOtherThan(holders, holders[0]) {
		return nil, nil
	}
	login, err := r.store.Login(ctx, tx, org, holders[0])
	if err != nil || login == nil {
		return nil, err
	}
	if login.Staff || strings.Map(lowerASCII, login.email()) != email {
		return nil, nil
	}
	return login, nil
}

func (r loginRules) hasSeat(ctx context.Context, tx Querier, org string) (bool, error) {
	if limiter, limits := r.store.(SeatLimiter); limits {
		return limiter.HasSeat(ctx, tx, org)
	}
	return true, nil
}

// Changed removes a leaver, also an owner. It adds or updates anybody else.
func (r loginRules) Changed(ctx context.Context, tx *sql.Tx, org, id string, person *Person) error {
	if person == nil {
		return r.remove(ctx, tx, org, id)
	}
	login, err := r.store.Login(ctx, tx, org, id)
	if err != nil {
		return err
	}
	if login == nil {
		return r.remove(ctx, tx, org, id)
	}
	if isMember, err := r.saveMember(ctx, tx, org, *login, *person); err != nil || !isMember {
		return err
	}
	if err := r.rename(ctx, tx, org, *login, *person); err != nil {
		return err
	}
	return r.synced(ctx, tx, org, id, person)
}

func (r loginRules) remove(ctx context.Context, tx Querier, org, id string) error {
	if err := r.store.RemoveMember(ctx, tx, org, id); err != nil {
		return err
	}
	return r.synced(ctx, tx, org, id, nil)
}

// saveMember updates or adds the membership, and returns true if the login then is a member. It adds no staff.
// Without a free seat, it declines the step. The link then stays closed, so the next run tries again.
func (r loginRules) saveMember(ctx context.Context, tx Querier, org string, login LoginRow, person Person) (bool, error) {
	if login.isMemberOf(org) {
		return true, r.updateRoles(ctx, tx, org, login, person)
	}
	if login.Staff {
		return false, nil
	}
	hasSeat, err := r.hasSeat(ctx, tx, org)
	if err != nil {
		return false, err
	}
	if !hasSeat {
		return false, errDeclined
	}
	// A former holder of the email may know the password, or still have a session. But a customer may end credentials
	// only within its own domains.
	if Owns(ctx, login.email()) {
		if err := r.store.EndCredentials(ctx, tx, org, login.ID); err != nil {
			return false, err
		}
	}
	return true, r.store.AddMember(ctx, tx, org, login.ID, r.wantedRoles(person.Roles))
}

// updateRoles leaves an owner's roles alone. Until the customer goes live, a person's roles are nil and change nothing.
func (r loginRules) updateRoles(ctx context.Context, tx Querier, org string, login LoginRow, person Person) error {
	wanted := r.wantedRoles(person.Roles)
	if person.Roles == nil || login.isOwnerOf(org) || haveSameItems(login.Roles[org], wanted) {
		return nil
	}
	return r.store.SetRoles(ctx, tx, org, login.ID, login.Roles[org], wanted)
}

// wantedRoles returns those of the person's roles that a provider may give, highest first, or else the default role.
func (r loginRules) wantedRoles(sent []string) []string {
	var wanted []string
	for _, role := range r.roles {
		if includes(sent, role) {
			wanted = append(wanted, role)
		}
	}
	if len(wanted) == 0 {
		return []string{r.defaultRole()}
	}
	return wanted
}

func (r loginRules) defaultRole() string { return r.roles[len(r.roles)-1] }

// mayRename checks the rules for renames. Whoever sets a login's email can reset its password. So a provider renames
// only within its customer's domains, and never a login that has rights beyond that provider's reach.
func mayRename(ctx context.Context, org string, login LoginRow, person Person) bool {
	if login.Staff || login.isOwnerOf(org) || login.isMemberElsewhere(org) {
		return false
	}
	return Owns(ctx, login.email()) && Owns(ctx, person.Email)
}

func (r loginRules) emailOf(ctx context.Context, tx *sql.Tx, org, id string) (string, error) {
	login, err := r.store.Login(ctx, tx, org, id)
	if err != nil || login == nil || !login.Verified || !login.isMemberOf(org) {
		return "", err
	}
	return lower(login.email()), nil
}

// repeatRename writes only the email, so that roles which were set by hand stay.
func (r loginRules) repeatRename(ctx context.Context, tx *sql.Tx, org, id string, person Person) error {
	login, err := r.store.Login(ctx, tx, org, id)
	if err != nil {
		return err
	}
	if login == nil || !login.Verified || !login.isMemberOf(org) || !mayRename(ctx, org, *login, person) {
		return errDeclined
	}
	holders, err := r.store.Holders(ctx, tx, org, person.Email)
	if err != nil {
		return err
	}
	if includesOtherThan(holders, login.ID) {
		return errDeclined
	}
	return r.store.SetEmail(ctx, tx, org, id, person.Email)
}

// rename lets the email and the name follow the provider.
func (r loginRules) rename(ctx context.Context, tx Querier, org string, login LoginRow, person Person) error {
	if !mayRename(ctx, org, login, person) {
		return nil
	}
	if err := r.changeEmail(ctx, tx, org, login, person.Email); err != nil {
		return err
	}
	setter, setsNames := r.store.(NameSetter)
	if !setsNames || person.Name == "" || person.Name == login.Name {
		return nil
	}
	return setter.SetName(ctx, tx, org, login.ID, person.Name)
}

func (r loginRules) changeEmail(ctx context.Context, tx Querier, org string, login LoginRow, email string) error {
	if login.email() == email {
		return nil
	}
	holders, err := r.store.Holders(ctx, tx, org, email)
	if err != nil || includesOtherThan(holders, login.ID) {
		return err
	}
	return r.store.SetEmail(ctx, tx, org, login.ID, email)
}

func (r loginRules) synced(ctx context.Context, tx Querier, org, id string, person *Person) error {
	if listener, listens := r.store.(SyncListener); listens {
		return listener.Synced(ctx, tx, org, id, person)
	}
	return nil
}

// An Invitation asks the holder of an email to join a customer. The customer's administrator sets the two flags.
type Invitation struct {
	Email     string    // Exactly the email to which you mailed the secret link.
	Expires   time.Time // Required.
	Guest     bool      // The provider does not manage this person.
	Confirmed bool      // The person may join, although the login may be a leaver's, or the person was removed.
}

// An Acceptance is the result of Accept. Exactly one of its fields is set.
type Acceptance struct {
	Login   string // The new member's login.
	Refusal Refusal
}

// A Refusal is the reason why an invitation admits nobody.
type Refusal string

// The reasons for a refusal.
const (
	RefusalExpired     Refusal = "expired"     // The invitation has expired.
	RefusalSpelling    Refusal = "spelling"    // The email is empty, or has a capital letter outside ASCII.
	RefusalUnavailable Refusal = "unavailable" // The person cannot be checked now, and should try again later.
	RefusalOff         Refusal = "off"         // The customer is not connected. Use your ordinary invitation.
	RefusalUnconfirmed Refusal = "unconfirmed" // The administrator must mark the invitation as Confirmed.
	RefusalUnassigned  Refusal = "unassigned"  // The provider has not assigned the person, or has removed them.
	RefusalConflict    Refusal = "conflict"    // The email's login is not usable, or is another person's.
	RefusalMember      Refusal = "member"      // The login is already a member.
	RefusalFull        Refusal = "full"        // The customer has no free seat.
)

// Accept makes the invited person a member, or refuses. Call it outside your transactions, from a button's POST on
// the page of the secret link, because mail scanners open links.
// It ends the login's credentials, so let the person choose a password afterwards.
//
// If Accept returns an error, the acceptance was rolled back. Errors of the job that it runs go to the standard logger.
func (m LoginsMirror) Accept(ctx context.Context, org string, invitation Invitation) (Acceptance, error) {
	if invitation.Expires.IsZero() {
		return Acceptance{}, errors.New("rollcall: Accept: set the invitation's Expires")
	}
	if !time.Now().Before(invitation.Expires) {
		return Acceptance{Refusal: RefusalExpired}, nil
	}
	invitation.Email = strings.Trim(invitation.Email, " \t\n\v\f\r")
	if !isSafelySpelled(invitation.Email) {
		return Acceptance{Refusal: RefusalSpelling}, nil
	}
	invitation.Email = lower(invitation.Email)
	admission, err := m.prepareAdmission(ctx, org, invitation)
	if err != nil {
		log.Printf("rollcall: %s: the run before an acceptance: %v", org, err)
		return Acceptance{Refusal: RefusalUnavailable}, nil
	}
	if admission.status.State == "off" {
		return Acceptance{Refusal: RefusalOff}, nil
	}
	result, err := m.commitAcceptance(ctx, admission)
	if err != nil {
		return Acceptance{}, fmt.Errorf("rollcall: Accept: %w", err)
	}
	if result.Refusal == "" && m.isRemovedByNextRun(ctx, org, result.Login) {
		return Acceptance{Refusal: RefusalUnassigned}, nil
	}
	return result, nil
}

// isSafelySpelled checks that lower-casing keeps the mailbox. It would turn a look-alike, such as the Kelvin sign, into
// a letter of another person's email.
func isSafelySpelled(email string) bool {
	return email != "" && utf8.ValidString(email) && lower(email) == strings.Map(lowerASCII, email)
}

// An admission is an invitation, and what the run before its acceptance has found.
type admission struct {
	Invitation
	org       string
	status    Status
	waiting   []Person // The people who are waiting under the invited address.
	outsiders []Person // Includes each active person who is no member.
}

func (m LoginsMirror) prepareAdmission(ctx context.Context, org string, invitation Invitation) (admission, error) {
	status, err := m.CatchUp(ctx, org)
	a := admission{Invitation: invitation, org: org, status: status}
	if err != nil {
		return a, err
	}
	// A rehearsal's status does not name the people who are no members, so ask for everybody.
	if status.State == "rehearsal" {
		a.outsiders, err = m.readPeople(ctx, org)
		return a, err
	}
	a.waiting = withAddress(status.Waiting, invitation.Email)
	a.outsiders = append(append(a.outsiders, status.Waiting...), status.Pending...)
	return a, nil
}

// commitAcceptance decides and writes in one transaction, which a refusal rolls back.
func (m LoginsMirror) commitAcceptance(ctx context.Context, a admission) (Acceptance, error) {
	tx, end, err := m.beginLimited(ctx, lockPatience)
	if err != nil {
		return Acceptance{}, err
	}
	defer end()
	if isConnected, err := m.lockCustomer(ctx, tx, a.org); err != nil || !isConnected {
		return Acceptance{Refusal: RefusalOff}, err
	}
	holders, err := m.rules.store.Holders(ctx, tx, a.org, a.Email)
	if err != nil {
		return Acceptance{}, err
	}
	login, err := m.rules.usableHolder(ctx, tx, a.org, holders, a.Email)
	if err != nil {
		return Acceptance{}, err
	}
	if refusal, err := m.judge(ctx, tx, a, login, holders); err != nil || refusal != "" {
		return Acceptance{Refusal: refusal}, err
	}
	if login == nil && len(holders) > 0 {
		return Acceptance{Refusal: RefusalConflict}, nil
	}
	result, err := m.rules.admit(ctx, tx, a.org, a.Invitation, login)
	if err != nil || result.Refusal != "" {
		return result, err
	}
	return result, tx.Commit()
}

// lockCustomer raises the revision, and returns false if the customer is not connected. A second acceptance waits for
// the lock, and an overlapping run gives up its plan.
func (m LoginsMirror) lockCustomer(ctx context.Context, tx Querier, org string) (bool, error) {
	query := "UPDATE rollcall_directories SET revision = revision + 1 WHERE customer = ? AND directory <> ''"
	result, err := tx.ExecContext(ctx, m.Dialect.Bind(query), org)
	if err != nil {
		return false, err
	}
	count, err := result.RowsAffected()
	return count > 0, err
}

// judge returns "" if the directory permits the invitation. Once a customer is live, it permits only guests and the
// people whom the provider has assigned.
func (m LoginsMirror) judge(ctx context.Context, tx Querier, a admission, login *LoginRow, holders []string) (Refusal, error) {
	// The run has not decided about a pending person, who may be a leaver's successor.
	if a.status.State == "live" && len(withAddress(a.status.Pending, a.Email)) > 0 {
		return RefusalUnavailable, nil
	}
	stored, err := m.readLink(ctx, tx, a.org, login)
	if err != nil {
		return "", err
	}
	if login != nil && login.isMemberOf(a.org) {
		return a.refusalOfMember(*login, stored), nil
	}
	if refusal := a.refusalByLink(stored); refusal != "" || a.Confirmed {
		return refusal, nil
	}
	for _, person := range a.waiting {
		if isDoubtful, err := m.isDoubtful(ctx, tx, a.org, person, holders); err != nil || isDoubtful {
			return RefusalUnconfirmed, err
		}
	}
	return "", nil
}

// refusalOfMember returns "" only for an unverified member. That member is matched to nobody, but the invitation proves
// the mailbox.
func (a admission) refusalOfMember(login LoginRow, stored link) Refusal {
	switch {
	case len(a.waiting) == 0:
		return RefusalMember
	case stored.isClaimed():
		return RefusalConflict
	case login.Verified || a.Guest:
		return RefusalMember
	case !a.Confirmed:
		return RefusalUnconfirmed
	}
	return ""
}

// refusalByLink judges a login that is no member. The next run follows its link, whoever has read the mail. It would
// remove a leaver again, or give the login a removed person's roles.
func (a admission) refusalByLink(stored link) Refusal {
	removed := stored.personAmong(a.outsiders)
	if a.status.State == "rehearsal" {
		if removed != nil && !hasAddress(*removed, a.Email) {
			return RefusalConflict
		}
		return ""
	}
	if len(a.waiting) == 0 && (!a.Guest || stored.isClaimed()) {
		return RefusalUnassigned
	}
	for _, person := range a.waiting {
		if (removed != nil || !stored.hasLeft()) && !stored.names(person) {
			return RefusalConflict
		}
	}
	return ""
}

// isClaimed checks whether the login belongs to a person whom the provider manages, or who has left.
func (l link) isClaimed() bool { return l.isOpen() || l.Key != "" }

func (l link) names(person Person) bool {
	return l.ID == person.ID || (isAssigned(&person) && l.Key == person.Key)
}

func (l link) personAmong(people []Person) *Person {
	for i := range people {
		if l.names(people[i]) {
			return &people[i]
		}
	}
	return nil
}

// readLink returns the empty link if there is no login, or if it has none.
func (m LoginsMirror) readLink(ctx context.Context, tx Querier, org string, login *LoginRow) (link, error) {
	var stored link
	if login == nil {
		return stored, nil
	}
	query := m.Dialect.Bind("SELECT user_id, user_key, state FROM rollcall_links WHERE customer = ? AND login = ?")
	err := tx.QueryRowContext(ctx, query, org, login.ID).Scan(&stored.ID, &stored.Key, &stored.State)
	if errors.Is(err, sql.ErrNoRows) {
		return stored, nil
	}
	return stored, err
}

func withAddress(people []Person, email string) []Person {
	var found []Person
	for _, person := range people {
		if hasAddress(person, email) {
			found = append(found, person)
		}
	}
	return found
}

// isDoubtful checks whether only an administrator can tell if a waiting person should join. A login with a link may be
// a leaver's. A person with a link may have been removed by the application. After a restore, a person whom the
// provider has not sent again may have left.
func (m LoginsMirror) isDoubtful(ctx context.Context, tx Querier, org string, person Person, holders []string) (bool, error) {
	if !person.Confirmed {
		return true, nil
	}
	query := "SELECT COUNT(*) FROM rollcall_links WHERE customer = ? AND (user_id = ?" +
		strings.Repeat(" OR login = ?", len(holders)) + ")"
	arguments := []any{org, person.ID}
	for _, id := range holders {
		arguments = append(arguments, id)
	}
	var links int
	err := tx.QueryRowContext(ctx, m.Dialect.Bind(query), arguments...).Scan(&links)
	return links > 0, err
}

// admit makes the invited login a member, and first adds it if it is nil. A login that is a member keeps its roles.
func (r loginRules) admit(ctx context.Context, tx Querier, org string, invitation Invitation, login *LoginRow) (Acceptance, error) {
	if login != nil && login.isMemberOf(org) {
		return Acceptance{Login: login.ID}, r.handOver(ctx, tx, org, login.ID, invitation.Email)
	}
	hasSeat, err := r.hasSeat(ctx, tx, org)
	if err != nil || !hasSeat {
		return Acceptance{Refusal: RefusalFull}, err
	}
	var id string
	if login != nil {
		id = login.ID
	} else if id, err = r.addLogin(ctx, tx, org, invitation.Email, ""); err != nil {
		return Acceptance{}, err
	}
	if err := r.handOver(ctx, tx, org, id, invitation.Email); err != nil {
		return Acceptance{}, err
	}
	role := r.defaultRole()
	if invitation.Guest {
		role = r.guest
	}
	return Acceptance{Login: id}, r.store.AddMember(ctx, tx, org, id, []string{role})
}

// handOver gives the login to whoever received the invitation. It writes the email again, because the login's user may
// have changed it meanwhile, and only the invited email is proved. A stranger may have signed up with that email, so
// the old credentials end.
func (r loginRules) handOver(ctx context.Context, tx Querier, org, id, email string) error {
	if err := r.store.SetEmail(ctx, tx, org, id, email); err != nil {
		return err
	}
	return r.store.EndCredentials(ctx, tx, org, id)
}

// isRemovedByNextRun runs the job, which links the new member to a person, or removes a leaver again. The membership is
// already committed, so a failure is only logged.
func (m LoginsMirror) isRemovedByNextRun(ctx context.Context, org, id string) bool {
	if _, err := m.CatchUp(ctx, org); err != nil {
		log.Printf("rollcall: %s: the run after an acceptance: %v", org, err)
	}
	login, err := readOnPrimary(ctx, m.Mirror, func(tx Querier) (*LoginRow, error) { return m.rules.store.Login(ctx, tx, org, id) })
	if err != nil {
		log.Printf("rollcall: %s: reading login %q after its acceptance: %v", org, id, err)
		return false
	}
	return login == nil || !login.isMemberOf(org)
}

func includes(items []string, wanted string) bool {
	for _, item := range items {
		if item == wanted {
			return true
		}
	}
	return false
}

func includesOtherThan(items []string, known string) bool {
	for _, item := range items {
		if item != known {
			return true
		}
	}
	return false
}

func includesAll(items, wanted []string) bool {
	for _, item := range wanted {
		if !includes(items, item) {
			return false
		}
	}
	return true
}

func haveSameItems(first, second []string) bool {
	return includesAll(first, second) && includesAll(second, first)
}

// Connect connects as Mirror.Connect does. It also writes a warning to the standard logger if the store reports no
// owner, or if Roles does not fit Rollcall.
func (m LoginsMirror) Connect(ctx context.Context, org string, options Options) (string, error) {
	link, err := m.Mirror.Connect(ctx, org, options)
	if err != nil {
		return link, err
	}
	// These mistakes cause no error, and would show only when the customer goes live. The status cannot name them,
	// because customers read the status. A failed read only skips its comparison.
	for _, problem := range []string{m.ownerProblem(ctx, org), m.sharedRolesProblem(ctx), m.defaultRoleProblem()} {
		if problem != "" {
			log.Printf("rollcall: %s: %s", org, problem)
		}
	}
	return link, nil
}

func (m LoginsMirror) ownerProblem(ctx context.Context, org string) string {
	members, err := readOnPrimary(ctx, m.Mirror, func(tx Querier) ([]LoginRow, error) {
		return m.rules.store.Members(ctx, tx, org)
	})
	if err != nil {
		return ""
	}
	var held []string
	for _, login := range members {
		held = append(held, login.Roles[org]...)
	}
	if includes(held, ownerRole) {
		return ""
	}
	return fmt.Sprintf(`Members returns nobody with the role "owner"; it returns the roles %s. `+
		"Going live can remove or demote the real owner, and an owner whom Members omits keeps access after leaving. "+
		`Report each owner with the role "owner" in Members and Login.`, quoteRoles(held))
}

// sharedRolesProblem passes over the default role, which no group needs to give, and over names with "_", which are a
// customer's custom roles.
func (m LoginsMirror) sharedRolesProblem(ctx context.Context) string {
	var mapped []string
	for _, role := range m.rules.roles {
		if role != m.rules.roles[len(m.rules.roles)-1] && !strings.HasPrefix(role, "_") {
			mapped = append(mapped, role)
		}
	}
	if len(mapped) == 0 {
		return ""
	}
	shared, err := m.impatient().readSharedRoles(ctx)
	if err != nil {
		return ""
	}
	var missing []string
	for _, role := range mapped {
		if !includes(shared, role) {
			missing = append(missing, role)
		}
	}
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("Roles has %s, but Rollcall's shared roles are %s. "+
		"No group can give a missing role, so going live demotes the members who have it. "+
		"Create it with `POST /roles`, or use Rollcall's name in Roles and in your store.",
		quoteRoles(missing), quoteRoles(shared))
}

func (m Mirror) readSharedRoles(ctx context.Context) ([]string, error) {
	var roles []struct{ Name string }
	if err := m.request(ctx, "GET", "/roles", nil, &roles); err != nil {
		return nil, err
	}
	if roles == nil {
		return nil, errIncomplete
	}
	var names []string
	for _, role := range roles {
		if role.Name == "" {
			return nil, errIncomplete
		}
		names = append(names, role.Name)
	}
	return names, nil
}

func (m LoginsMirror) defaultRoleProblem() string {
	if m.rules.publicMembers || m.rules.roles[len(m.rules.roles)-1] != m.rules.guest {
		return ""
	}
	return fmt.Sprintf("The default role %q, the last of Roles, is a guests' role. "+
		"Members with it stay although the provider has not assigned them, so a leaver can keep access. "+
		"End Roles with another role, or set PublicMembers if anybody may be a member.", m.rules.guest)
}

func quoteRoles(roles []string) string {
	var names []string
	for _, role := range roles {
		if name := strconv.Quote(role); !includes(names, name) {
			names = append(names, name)
		}
	}
	sort.Strings(names)
	return "[" + strings.Join(names, ", ") + "]"
}
