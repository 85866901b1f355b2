package rollcall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"strconv"
	"strings"
)

// Options holds the customer's details for the method Connect. No field is required.
type Options struct {
	Provider  string         // For example "okta", "entra", "google" or "file". Without it, the set-up page asks.
	Name      string         // The customer's name, for a new directory.
	ReturnURL string         // The URL to which the set-up page links back.
	Contact   string         // Where the set-up page sends people for help.
	Settings  map[string]any // Further fields of a new directory. Its "default_role" is otherwise the last of Roles.
	// Imported accepts an imported directory that has leavers and has never been live. The first run then removes the
	// members who have a leaver's email.
	Imported bool
}

// ErrConnectRefused matches, with errors.Is, the refusals of Connect: a missing role, a directory that is closed or has
// been used, and an import that would remove most members. The error's text says what to do.
var ErrConnectRefused = errors.New("rollcall: the connection is refused")

// A connectRefusal matches ErrConnectRefused, and has a text of its own.
type connectRefusal string

func (r connectRefusal) Error() string { return string(r) }

func (r connectRefusal) Is(target error) bool { return target == ErrConnectRefused }

func refuseConnect(format string, arguments ...any) error {
	return connectRefusal(fmt.Sprintf(format, arguments...))
}

// Connect creates the customer's directory, and returns a secret set-up link. Until the customer goes live, the
// mirror removes leavers but adds no new members. The call can be repeated, and changes no member.
// It writes a warning to the standard logger if the store reports no owner.
func (m LoginsMirror) Connect(ctx context.Context, org string, options Options) (string, error) {
	shared, err := m.readSharedRoles(ctx)
	if err != nil {
		return "", err
	}
	if err := m.rules.requireRoles(shared); err != nil {
		// Under a path such as /directories/NAME, /roles lists other roles. This request then fails, and names the URL.
		return "", cmp.Or(m.request(ctx, "GET", "/whoami", nil, new(any)), err)
	}
	defaultRole := m.rules.defaultRole()
	if !slices.Contains(shared, defaultRole) {
		defaultRole = ""
	}
	if err := m.createDirectory(ctx, org, options, defaultRole); err != nil {
		return "", err
	}
	if err := m.adoptDirectory(ctx, org, options.Imported); err != nil {
		return "", err
	}
	link, err := m.createSetupLink(ctx, org, options)
	if err != nil {
		return "", err
	}
	m.warnOfMissingOwner(ctx, org)
	return link, nil
}

// Rule 1: adoptDirectory records which directory the customer uses. It accepts a directory that is not yet recorded
// only if the directory has never been live and has no leavers. With a used directory, the next run could remove
// members who merely share an email with its leavers.
func (m LoginsMirror) adoptDirectory(ctx context.Context, org string, isImported bool) error {
	known, err := m.customerIn(ctx, m.DB, org)
	if err != nil {
		return err
	}
	m.repeatDisconnection(ctx, org, known)
	found, err := m.readDirectory(ctx, org)
	if err != nil {
		return err
	}
	if found.Closed {
		return refuseConnect("rollcall: the directory is closed, so its provider may not have sent every leaver; " +
			"delete it and connect again, or reopen it by creating a `write` token for the provider")
	}
	if found.Created == known.directory {
		return nil
	}
	leavers, err := m.readLeavers(ctx, org)
	if err != nil {
		return err
	}
	switch {
	case found.WasLive:
		return refuseConnect("%v", errForeign)
	case len(leavers) > 0 && !isImported:
		return refuseConnect("%v; if you have imported its users, set Options.Imported instead", errForeign)
	case len(leavers) > 0:
		if err := m.refuseMassRemoval(ctx, org, leavers); err != nil {
			return err
		}
	}
	return m.follow(ctx, org, found.Created)
}

// Rule 1: refuseMassRemoval fails if the first run would remove more than half of the members. A customer may have
// unassigned everybody before the export, and its members have then not left.
func (m LoginsMirror) refuseMassRemoval(ctx context.Context, org string, leavers []leaver) error {
	members, err := m.listMembers(ctx, org)
	if err != nil {
		return err
	}
	people, err := m.readPeople(ctx, org)
	if err != nil {
		return err
	}
	first := facts{Members: members, People: people, Leavers: leavers}
	if err := m.addLeaversKeys(ctx, org, &first); err != nil {
		return err
	}
	removals := 0
	for _, next := range decide(first).steps {
		if next.action == actionRemove {
			removals++
		}
	}
	if 2*removals <= len(members) {
		return nil
	}
	return refuseConnect("rollcall: connecting %s would remove %d of its %d members, who have a leaver's email; "+
		"if they have left, remove them first, and otherwise import a correct file into a new directory",
		org, removals, len(members))
}

// requireRoles refuses if Rollcall lacks a role that only a group can give. That is each role but the default one and
// those that begin with "_", which are a customer's custom roles.
func (r loginRules) requireRoles(shared []string) error {
	missing := slices.DeleteFunc(slices.Clone(r.roles), func(role string) bool {
		return role == r.defaultRole() || strings.HasPrefix(role, "_") || slices.Contains(shared, role)
	})
	if len(missing) == 0 {
		return nil
	}
	return refuseConnect("rollcall: Roles has %s, but Rollcall's shared roles are %s; "+
		"create each missing role with `POST /roles`, or use Rollcall's name in Roles and in your store",
		quoteRoles(missing), quoteRoles(shared))
}

// warnOfMissingOwner logs a mistake that causes no error, and would show only when the customer goes live. The status
// cannot name it, because customers read the status. A failed read only skips the warning.
func (m LoginsMirror) warnOfMissingOwner(ctx context.Context, org string) {
	members, err := readOnPrimary(ctx, m.Mirror, func(tx Querier) ([]LoginRow, error) {
		return m.rules.store.Members(ctx, tx, org)
	})
	if err != nil {
		return
	}
	var held []string
	for _, login := range members {
		held = append(held, login.Roles[org]...)
	}
	if slices.Contains(held, ownerRole) {
		return
	}
	log.Printf(`rollcall: %s: Members returns nobody with the role "owner"; it returns the roles %s. `+
		"Going live can remove or demote the real owner, and an owner whom Members omits keeps access after leaving. "+
		`Report each owner with the role "owner" in Members and Login.`, org, quoteRoles(held))
}

func quoteRoles(roles []string) string {
	var names []string
	for _, role := range roles {
		names = append(names, strconv.Quote(role))
	}
	return "[" + strings.Join(sortedSet(names), ", ") + "]"
}
