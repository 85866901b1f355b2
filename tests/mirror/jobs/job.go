// This program serves the calls of ../job.py with the Go files and the guide's store.
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"os"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/lib/pq"
	_ "github.com/mattn/go-sqlite3"

	"rollcall"
	shop "rollcall/example"
)

var input = json.NewDecoder(os.Stdin)

// gorm.go replaces this function, if it is built too.
var newMirror = shop.NewMirror

// pgx.go replaces this name, if it is built too.
var postgresDriver = "postgres"

type request struct {
	Call, Org, URL, Token, Provider, Without, Query string
	Timeout, Budget                                 float64
	Invitation                                      rollcall.Invitation
	Settings                                        map[string]any
	Imported                                        bool
	Watch                                           bool
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func send(message map[string]any) {
	must(json.NewEncoder(os.Stdout).Encode(message))
}

// watch asks the test for a verdict before a callback.
func watch(callback, login, key string, call func() error) error {
	var verdict string
	send(map[string]any{"callback": callback, "login": login, "key": key})
	must(input.Decode(&verdict))
	if verdict == "skip" {
		return nil
	}
	err := call()
	switch verdict {
	case "crash":
		os.Exit(1)
	case "fail":
		return errors.New("the test makes this callback fail")
	}
	if err != nil && verdict == "wrap" {
		return wrapped{err}
	}
	if err != nil && verdict == "quote" {
		return errors.New("the shop has failed: " + err.Error())
	}
	return err
}

type wrapped struct{ cause error }

func (w wrapped) Error() string { return "the shop has failed" }

func (w wrapped) Unwrap() error { return w.cause }

func perform(mirror rollcall.LoginsMirror, r request) (any, error) {
	mirror.URL = r.URL
	mirror.Token = r.Token
	mirror.Timeout = time.Duration(r.Timeout * float64(time.Second))
	mirror.Budget = time.Duration(r.Budget * float64(time.Second))
	if r.Without == "report" {
		mirror.NoReport = true
	}
	if r.Watch {
		mirror = rollcall.Watched(mirror, watch)
	}
	ctx := context.Background()
	switch r.Call {
	case "connect":
		return mirror.Connect(ctx, r.Org, rollcall.Options{Provider: r.Provider, Settings: r.Settings, Imported: r.Imported})
	case "disconnect":
		return nil, mirror.Disconnect(ctx, r.Org)
	case "profiles":
		return mirror.Profiles(ctx, r.Org)
	case "accept":
		result, err := mirror.Accept(ctx, r.Org, r.Invitation)
		return map[string]any{"login": result.Login, "refusal": result.Refusal}, err
	case "check":
		return nil, check(ctx, mirror)
	case "migrate":
		return nil, mirror.Migrate(ctx)
	case "customers":
		return mirror.Customers(ctx)
	case "sql":
		var value string
		if err := mirror.DB.QueryRow(r.Query).Scan(&value); !errors.Is(err, sql.ErrNoRows) {
			return value, err
		}
		return "", nil
	default:
		return mirror.CatchUp(ctx, r.Org)
	}
}

// check runs CheckLogins on the example's store. A login signs in while its digest is unchanged.
func check(ctx context.Context, mirror rollcall.LoginsMirror) error {
	bind := mirror.Dialect.Bind
	return rollcall.CheckLogins(ctx, mirror, rollcall.CheckOptions{
		Customers: [2]string{"maple", "oak"},
		SignUp: func(email string) (id string, err error) {
			query := "INSERT INTO logins (email, password_digest) VALUES (LOWER(?), 'known')"
			if _, err = mirror.DB.Exec(bind(query), email); err == nil {
				err = mirror.DB.QueryRow(bind("SELECT id FROM logins WHERE email = LOWER(?)"), email).Scan(&id)
			}
			return id, err
		},
		SignsIn: func(id string) (signsIn bool, err error) {
			query := "SELECT password_digest = 'known' FROM logins WHERE id = ?"
			err = mirror.DB.QueryRow(bind(query), id).Scan(&signsIn)
			return signsIn, err
		},
		ClearEmail: func(id string) error {
			_, err := mirror.DB.Exec(bind("UPDATE logins SET email = NULL WHERE id = ?"), id)
			return err
		},
	})
}

// database returns what MIRROR_DATABASE names. See ../shop.py.
func database() (driver, source string, dialect rollcall.Dialect) {
	socket := "root@unix(" + os.Getenv("MARIADB_SOCKET") + ")/shop?parseTime=true"
	switch os.Getenv("MIRROR_DATABASE") {
	case "mariadb":
		return "mysql", socket, rollcall.MariaDB
	case "mysql":
		return "mysql", socket, rollcall.MySQL
	case "sqlite":
		return "sqlite3", os.Getenv("SQLITE_FILE") + "?_busy_timeout=300000&_sync=0", rollcall.SQLite
	default:
		return postgresDriver, "", rollcall.PostgreSQL
	}
}

func main() {
	driver, source, dialect := database()
	db, err := sql.Open(driver, source)
	must(err)
	// Applications on SQLite often have one connection, so the mirror must never wait for a second.
	db.SetMaxOpenConns(1)
	mirror, err := newMirror(db, dialect)
	must(err)
	for input.More() {
		var r request
		must(input.Decode(&r))
		if result, err := perform(mirror, r); err != nil {
			send(map[string]any{"error": err.Error(), "refused": errors.Is(err, rollcall.ErrConnectRefused)})
		} else {
			send(map[string]any{"result": result})
		}
	}
}
