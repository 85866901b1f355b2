// Built together with job.go, this file replaces the store with the example for GORM.
package main

import (
	"context"
	"database/sql"
	"errors"

	"gorm.io/driver/mysql"
	"gorm.io/driver/postgres"
	"gorm.io/driver/sqlite"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
	"gorm.io/plugin/dbresolver"

	"rollcall"
	shop "rollcall/example/gorm"
)

func init() { newMirror = newGORMMirror }

func primary(pool *sql.DB, dialect rollcall.Dialect) gorm.Dialector {
	switch dialect {
	case rollcall.PostgreSQL:
		return postgres.New(postgres.Config{Conn: pool})
	case rollcall.SQLite:
		return sqlite.New(sqlite.Config{Conn: pool})
	default:
		return mysql.New(mysql.Config{Conn: pool})
	}
}

func newGORMMirror(pool *sql.DB, dialect rollcall.Dialect) (rollcall.LoginsMirror, error) {
	db, err := gorm.Open(primary(pool, dialect), &gorm.Config{Logger: logger.Discard, PrepareStmt: true})
	must(err)
	// The replica has no tables, so any read from it fails.
	replicas := []gorm.Dialector{sqlite.Open(":memory:")}
	must(db.Use(dbresolver.Register(dbresolver.Config{Replicas: replicas})))
	mirror, err := shop.NewMirror(db, dialect)
	must(err)
	options := rollcall.LoginOptions{Logins: nesting{shop.Shop{DB: db}}, Roles: []string{"admin", "member"}}
	return rollcall.NewLoginsMirror(mirror.Mirror, options)
}

// nesting follows each change with a nested transaction that fails. That must undo only itself.
type nesting struct{ shop.Shop }

func (n nesting) Synced(ctx context.Context, tx rollcall.Querier, org, _ string, _ *rollcall.Person) error {
	undo := errors.New("undo")
	err := n.Join(ctx, tx).Transaction(func(db *gorm.DB) error {
		must(db.Delete(&shop.Membership{}, "org = ?", org).Error)
		return undo
	})
	if errors.Is(err, undo) {
		return nil
	}
	return err
}
