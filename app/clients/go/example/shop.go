// Package shop has the store for database/sql. Adapt it to your own tables.
package shop

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/hex"
	"os"
	"strings"

	"rollcall"
)

// NewMirror returns the mirror on which the application calls Connect, CatchUp, Accept and Disconnect.
func NewMirror(db *sql.DB, dialect rollcall.Dialect) (rollcall.LoginsMirror, error) {
	base := rollcall.Mirror{
		URL:     os.Getenv("ROLLCALL_URL"),
		Token:   os.Getenv("ROLLCALL_TOKEN"),
		DB:      db,
		Dialect: dialect,
	}
	return rollcall.NewLoginsMirror(base, rollcall.LoginOptions{Logins: Shop{dialect}, Roles: []string{"admin", "member"}})
}

// Shop implements rollcall.LoginStore, which documents each method's duty.
type Shop struct{ rollcall.Dialect }

func (s Shop) Members(ctx context.Context, db rollcall.Querier, org string) ([]rollcall.LoginRow, error) {
	return s.read(ctx, db, "org = ?", org)
}

// Login hides a login with a retired email. It must also hide an anonymised one, which these tables do not have.
func (s Shop) Login(ctx context.Context, db rollcall.Querier, _, id string) (*rollcall.LoginRow, error) {
	logins, err := s.read(ctx, db, "logins.id = ?", id)
	if err != nil || len(logins) == 0 || strings.HasSuffix(logins[0].Email.String, "@former.invalid") {
		return nil, err
	}
	return &logins[0], nil
}

// Holders relies on the application storing each email in lower case.
func (s Shop) Holders(ctx context.Context, db rollcall.Querier, _, email string) ([]string, error) {
	logins, err := s.read(ctx, db, "email = ?", email)
	var ids []string
	for _, login := range logins {
		ids = append(ids, login.ID)
	}
	return ids, err
}

func (s Shop) AddLogin(ctx context.Context, db rollcall.Querier, _, email, name string) (string, error) {
	err := s.exec(ctx, db, "INSERT INTO logins (email, name, verified) VALUES (?, ?, true)", email, name)
	if err != nil {
		return "", err
	}
	var id string
	err = db.QueryRowContext(ctx, s.Bind("SELECT id FROM logins WHERE email = ?"), email).Scan(&id)
	return id, err
}

func (s Shop) SetEmail(ctx context.Context, db rollcall.Querier, _, id, email string) error {
	return s.exec(ctx, db, "UPDATE logins SET email = ?, verified = true WHERE id = ?", email, id)
}

// EndCredentials stores a bcrypt hash whose password nobody knows. A session must end when the hash changes.
func (s Shop) EndCredentials(ctx context.Context, db rollcall.Querier, _, id string) error {
	random := make([]byte, 27)
	rand.Read(random)
	digest := "$2a$12$" + hex.EncodeToString(random)[1:]
	return s.exec(ctx, db, "UPDATE logins SET password_digest = ? WHERE id = ?", digest, id)
}

func (s Shop) AddMember(ctx context.Context, db rollcall.Querier, org, id string, roles []string) error {
	return s.exec(ctx, db, "INSERT INTO memberships (org, login_id, role) VALUES (?, ?, ?)", org, id, roles[0])
}

func (s Shop) SetRoles(ctx context.Context, db rollcall.Querier, org, id string, oldRoles, newRoles []string) error {
	query := "UPDATE memberships SET role = ? WHERE org = ? AND login_id = ? AND COALESCE(role, '') = ?"
	return s.exec(ctx, db, query, newRoles[0], org, id, oldRoles[0])
}

// RemoveMember must also end the member's API keys at this customer. These tables have none.
func (s Shop) RemoveMember(ctx context.Context, db rollcall.Querier, org, id string) error {
	return s.exec(ctx, db, "DELETE FROM memberships WHERE org = ? AND login_id = ?", org, id)
}

// read returns the logins that meet the condition. The join gives a row for each of a login's memberships.
func (s Shop) read(ctx context.Context, db rollcall.Querier, condition, value string) ([]rollcall.LoginRow, error) {
	rows, err := db.QueryContext(ctx, s.Bind(`
		SELECT logins.id, email, COALESCE(name, ''), COALESCE(verified, false), staff, org, role
		FROM logins LEFT JOIN memberships ON login_id = logins.id
		WHERE `+condition+` ORDER BY logins.id`), value)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var logins []rollcall.LoginRow
	for rows.Next() {
		login := rollcall.LoginRow{Roles: map[string][]string{}}
		var org sql.NullString
		var role sql.NullString
		if err := rows.Scan(&login.ID, &login.Email, &login.Name, &login.Verified, &login.Staff, &org, &role); err != nil {
			return nil, err
		}
		if len(logins) == 0 || logins[len(logins)-1].ID != login.ID {
			logins = append(logins, login)
		}
		if org.Valid {
			logins[len(logins)-1].Roles[org.String] = []string{role.String}
		}
	}
	return logins, rows.Err()
}

func (s Shop) exec(ctx context.Context, db rollcall.Querier, query string, arguments ...any) error {
	_, err := db.ExecContext(ctx, s.Bind(query), arguments...)
	return err
}
