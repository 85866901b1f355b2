// SPDX-License-Identifier: Apache-2.0

package rollcall

import (
	"fmt"
	"slices"
)

func (c *storeCheck) email(name string) string { return name + "." + c.suffix + "@check.example" }

func (c *storeCheck) signUp(name string) (id string) {
	c.attempt("SignUp", func() (err error) {
		id, err = c.options.SignUp(c.email(name))
		return err
	})
	return id
}

// member returns the login's row in the result of Members, or nil.
func (c *storeCheck) member(org, id string) (member *LoginRow) {
	c.call("Members", func(tx Querier) error {
		logins, err := c.store.Members(c.ctx, tx, org)
		if err != nil {
			return err
		}
		for i, login := range logins {
			if !login.isMemberOf(org) {
				return fmt.Errorf("expected the key %q in the Roles of login %s, found %v", org, login.ID, login.Roles)
			}
			if login.ID == id {
				member = &logins[i]
			}
		}
		return nil
	})
	return member
}

func (c *storeCheck) findLogin(org, id string) (login *LoginRow) {
	c.call("Login", func(tx Querier) (err error) {
		login, err = c.store.Login(c.ctx, tx, org, id)
		return err
	})
	return login
}

// login never returns nil, so that a step can go on after an error.
func (c *storeCheck) login(id string) *LoginRow {
	login := c.findLogin(c.org, id)
	c.expect("`Login` must return a login that exists", "the login "+id, idIn(login))
	if login == nil {
		return &LoginRow{}
	}
	return login
}

func (c *storeCheck) holders(org, name string) (ids []string) {
	c.call("Holders", func(tx Querier) (err error) {
		ids, err = c.store.Holders(c.ctx, tx, org, c.email(name))
		return err
	})
	return ids
}

func (c *storeCheck) endCredentials(id string) {
	c.call("EndCredentials", func(tx Querier) error { return c.store.EndCredentials(c.ctx, tx, c.org, id) })
}

// tryAddMember returns false if the store refuses the roles.
func (c *storeCheck) tryAddMember(id string, roles []string) bool {
	if c.err != nil {
		return false
	}
	return c.commit(func(tx Querier) error { return c.store.AddMember(c.ctx, tx, c.org, id, roles) }) == nil
}

func (c *storeCheck) addMember(org, id string, roles []string) {
	c.call("AddMember", func(tx Querier) error { return c.store.AddMember(c.ctx, tx, org, id, roles) })
}

func (c *storeCheck) setRoles(id string, oldRoles, newRoles []string) {
	c.call("SetRoles", func(tx Querier) error { return c.store.SetRoles(c.ctx, tx, c.org, id, oldRoles, newRoles) })
}

func (c *storeCheck) removeMember(id string) {
	c.call("RemoveMember", func(tx Querier) error { return c.store.RemoveMember(c.ctx, tx, c.org, id) })
}

func (c *storeCheck) attempt(name string, function func() error) {
	if c.err != nil {
		return
	}
	if err := function(); err != nil {
		c.err = fmt.Errorf("`%s` has failed: %w", name, err)
	}
}

func (c *storeCheck) call(name string, method func(Querier) error) {
	c.attempt(name, func() error { return c.commit(method) })
}

// commit runs a method in the kind of transaction that the job uses. It turns a panic into an error, because a store
// with one role for each member may index an empty list of roles.
func (c *storeCheck) commit(method func(Querier) error) (err error) {
	tx, end, err := c.mirror.beginLimited(c.ctx, lockPatience)
	if err != nil {
		return err
	}
	defer end()
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	if err := method(tx); err != nil {
		return err
	}
	return tx.Commit()
}

func (c *storeCheck) expectSignIn(duty, id string, expected bool) {
	var found bool
	c.attempt("SignsIn", func() (err error) {
		found, err = c.options.SignsIn(id)
		return err
	})
	c.expect(duty, describeSignIn(expected), describeSignIn(found))
}

func (c *storeCheck) expectAccess(duty, id, expected string) {
	if c.options.HasAccess == nil {
		return
	}
	found := "no access"
	c.attempt("HasAccess", func() error {
		hasAccess, err := c.options.HasAccess(c.org, id)
		if hasAccess {
			found = "access"
		}
		return err
	})
	c.expect(duty, expected, found)
}

func (c *storeCheck) expectHolder(duty, name, id string, holds bool) {
	expected := "ids without "
	if holds {
		expected = "ids with "
	}
	found := c.holders(c.org, name)
	c.require(slices.Contains(found, id) == holds, duty, expected+id+" for "+c.email(name), fmt.Sprint(found))
}

// expectRoles takes nil for no membership. Login always gets the first customer, because it must return the roles at
// the second one too.
func (c *storeCheck) expectRoles(method, duty, org, id string, roles []string) {
	expected := rolesIn(nil, org)
	if roles != nil {
		expected = describeRoles(roles, org)
	}
	c.compare(method, duty, expected, rolesIn(c.login(id), org), rolesIn(c.member(org, id), org))
}

func (c *storeCheck) expectOtherCustomer(method, id string) {
	roles := c.low
	if c.isPerTenant {
		roles = nil
	}
	c.expectRoles(method, "leave other customers alone", c.other, id, roles)
}

func (c *storeCheck) expectEmail(method, duty, id, expected string) {
	c.compare(method, duty, expected, emailIn(c.login(id)), emailIn(c.member(c.org, id)))
}

// compare requires that both reads show the effect of a write. If only one misses it, that read is wrong.
func (c *storeCheck) compare(method, duty, expected, byLogin, byMembers string) {
	c.require(byLogin == expected || byMembers == expected, "`"+method+"` must "+duty, expected, byLogin)
	c.expect("`Login` must show the login at all customers after `"+method+"`", expected, byLogin)
	c.expect("`Members` must show the customer's members after `"+method+"`", expected, byMembers)
}

func (c *storeCheck) expect(duty, expected, found string) {
	c.require(found == expected, duty, expected, found)
}

func (c *storeCheck) require(holds bool, duty, expected, found string) {
	if c.err == nil && !holds {
		c.err = fmt.Errorf("%s: expected %s, found %s", duty, expected, found)
	}
}

func idIn(login *LoginRow) string {
	if login == nil {
		return "no login"
	}
	return "the login " + login.ID
}

func emailIn(login *LoginRow) string {
	if login == nil {
		return "no login"
	}
	return describeEmail(login.email(), login.Verified)
}

func rolesIn(login *LoginRow, org string) string {
	if login == nil || !login.isMemberOf(org) {
		return "no membership at " + org
	}
	return describeRoles(login.Roles[org], org)
}

// describeRoles omits repetitions, which a join can produce, and which the mirror ignores.
func describeRoles(roles []string, org string) string {
	var distinct []string
	for _, role := range roles {
		if !slices.Contains(distinct, role) {
			distinct = append(distinct, role)
		}
	}
	return fmt.Sprintf("the roles %q at %s", distinct, org)
}

func describeEmail(email string, isVerified bool) string {
	if isVerified {
		return "the verified email " + email
	}
	return "the unverified email " + email
}

func describeSignIn(succeeds bool) string {
	if succeeds {
		return "a sign-in"
	}
	return "no sign-in"
}

func describeMembership(exists bool) string {
	if exists {
		return "a membership"
	}
	return "no membership"
}
