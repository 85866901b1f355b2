// Package shop has the store for GORM. Adapt it to your own models.
package shop

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/hex"
	"fmt"
	"os"
	"strconv"
	"strings"

	"gorm.io/gorm"

	"rollcall"
)

// A Login is an account, which can belong to several customers. GORM only hides a deleted row, whose values still
// count in a unique index. So the store uses Unscoped wherever such a row matters.
type Login struct {
	gorm.Model
	Email          sql.NullString `gorm:"size:255;uniqueIndex"` // The application stores it in lower case.
	Name           string
	Verified       bool
	Staff          bool
	PasswordDigest *string
	Memberships    []Membership
}

// A Membership gives a login a role at one customer.
type Membership struct {
	gorm.Model
	Org     string `gorm:"size:63;uniqueIndex:one_membership"`
	LoginID uint   `gorm:"uniqueIndex:one_membership"`
	Login   *Login
	Role    string
}

// NewMirror returns the mirror on which the application calls Connect, CatchUp, Accept and Disconnect.
func NewMirror(db *gorm.DB, dialect rollcall.Dialect) (rollcall.LoginsMirror, error) {
	pool, err := db.DB()
	if err != nil {
		return rollcall.LoginsMirror{}, err
	}
	base := rollcall.Mirror{
		URL:     os.Getenv("ROLLCALL_URL"),
		Token:   os.Getenv("ROLLCALL_TOKEN"),
		DB:      pool,
		Dialect: dialect,
	}
	return rollcall.NewLoginsMirror(base, rollcall.LoginOptions{Logins: Shop{db}, Roles: []string{"admin", "member"}})
}

// Shop implements rollcall.LoginStore, which documents each method's duty.
type Shop struct{ DB *gorm.DB }

// Join returns a GORM session that runs inside tx. Its Transaction method creates a savepoint.
// Use this session in all code that the store calls, because writes through s.DB would commit separately.
func (s Shop) Join(ctx context.Context, tx rollcall.Querier) *gorm.DB {
	// Set Context, so that GORM copies db.Statement. Otherwise setting ConnPool would change s.DB too.
	db := s.DB.Session(&gorm.Session{Context: ctx, NewDB: true})
	db.Statement.ConnPool = tx
	return db
}

func (s Shop) Members(ctx context.Context, tx rollcall.Querier, org string) ([]rollcall.LoginRow, error) {
	var memberships []Membership
	err := s.Join(ctx, tx).InnerJoins("Login").Find(&memberships, "org = ?", org).Error
	var logins []rollcall.LoginRow
	for _, membership := range memberships {
		logins = append(logins, *rowOf(*membership.Login, membership))
	}
	return logins, err
}

// Login returns nil for a hidden login, and for one with a retired email. It must also do so for an anonymised one,
// which these models do not have.
func (s Shop) Login(ctx context.Context, tx rollcall.Querier, _, id string) (*rollcall.LoginRow, error) {
	var login Login
	if err := s.Join(ctx, tx).Preload("Memberships").Find(&login, "id = ?", id).Error; err != nil || login.ID == 0 {
		return nil, err
	}
	if strings.HasSuffix(login.Email.String, "@former.invalid") {
		return nil, nil
	}
	return rowOf(login, login.Memberships...), nil
}

func (s Shop) Holders(ctx context.Context, tx rollcall.Querier, _, email string) ([]string, error) {
	var ids []string
	err := s.Join(ctx, tx).Unscoped().Model(&Login{}).Where("email = ?", email).Pluck("id", &ids).Error
	return ids, err
}

func (s Shop) AddLogin(ctx context.Context, tx rollcall.Querier, _, email, name string) (string, error) {
	login := Login{Email: sql.NullString{String: email, Valid: true}, Name: name, Verified: true}
	err := s.Join(ctx, tx).Create(&login).Error
	return fmt.Sprint(login.ID), err
}

func (s Shop) SetEmail(ctx context.Context, tx rollcall.Querier, _, id, email string) error {
	columns := map[string]any{"email": email, "verified": true}
	return s.Join(ctx, tx).Model(&Login{}).Where("id = ?", id).Updates(columns).Error
}

// EndCredentials stores a bcrypt hash whose password nobody knows. A session must end when the hash changes.
func (s Shop) EndCredentials(ctx context.Context, tx rollcall.Querier, _, id string) error {
	random := make([]byte, 27)
	rand.Read(random)
	digest := "$2a$12$" + hex.EncodeToString(random)[1:]
	return s.Join(ctx, tx).Model(&Login{}).Where("id = ?", id).Update("password_digest", digest).Error
}

// AddMember first deletes a hidden membership, which would violate the unique index.
func (s Shop) AddMember(ctx context.Context, tx rollcall.Querier, org, id string, roles []string) error {
	loginID, err := strconv.ParseUint(id, 10, 0)
	if err != nil {
		return err
	}
	db := s.Join(ctx, tx)
	hidden := "org = ? AND login_id = ? AND deleted_at IS NOT NULL"
	if err := db.Unscoped().Delete(&Membership{}, hidden, org, id).Error; err != nil {
		return err
	}
	return db.Create(&Membership{Org: org, LoginID: uint(loginID), Role: roles[0]}).Error
}

func (s Shop) SetRoles(ctx context.Context, tx rollcall.Querier, org, id string, oldRoles, newRoles []string) error {
	unchanged := "org = ? AND login_id = ? AND COALESCE(role, '') = ?"
	return s.Join(ctx, tx).Model(&Membership{}).Where(unchanged, org, id, oldRoles[0]).Update("role", newRoles[0]).Error
}

// RemoveMember must also end the member's API keys at this customer. These models have none.
func (s Shop) RemoveMember(ctx context.Context, tx rollcall.Querier, org, id string) error {
	return s.Join(ctx, tx).Delete(&Membership{}, "org = ? AND login_id = ?", org, id).Error
}

func rowOf(login Login, memberships ...Membership) *rollcall.LoginRow {
	roles := map[string][]string{}
	for _, membership := range memberships {
		roles[membership.Org] = []string{membership.Role}
	}
	return &rollcall.LoginRow{
		ID:       fmt.Sprint(login.ID),
		Email:    login.Email,
		Name:     login.Name,
		Verified: login.Verified,
		Staff:    login.Staff,
		Roles:    roles,
	}
}
