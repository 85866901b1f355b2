package rollcall

import (
	"context"
	"fmt"
	"log"
	"slices"
	"strconv"
	"strings"
)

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
	if slices.Contains(held, ownerRole) {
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
		if !slices.Contains(shared, role) {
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
		names = append(names, strconv.Quote(role))
	}
	return "[" + strings.Join(sortedSet(names), ", ") + "]"
}
