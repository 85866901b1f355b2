// This program serves ../logins_cases.py, and is built alone. Its store relays each call to that test, which
// answers with the statements to run.
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"os"
	"strings"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/lib/pq"

	"rollcall"
)

var input = json.NewDecoder(os.Stdin)

type request struct {
	Call, Org, URL, Token, Provider, Guest string
	Timeout, Budget                        float64
	Roles, Without                         []string
	Domains                                *bool
	Callbacks, Imported                    bool
	Settings                               map[string]any
	PublicMembers                          bool `json:"public_members"`
	Check                                  struct {
		SignUpVerifies bool `json:"sign_up_verifies"`
		HasAccess      bool `json:"has_access"`
		Owner          string
	}
	Invitation rollcall.Invitation
}

// must does not use the standard logger, whose lines go to the test as reports.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func send(message map[string]any) {
	must(json.NewEncoder(os.Stdout).Encode(message))
}

// relay announces a call, and runs the test's queries on db until the test sends the call's result or error.
func relay[T any](db rollcall.Querier, name string, arguments ...any) (T, error) {
	send(map[string]any{"callback": name, "arguments": arguments})
	var failure error
	for {
		var answer struct {
			Query, Error string
			Result       T
		}
		must(input.Decode(&answer))
		if answer.Error != "" {
			return answer.Result, errors.New(answer.Error)
		}
		if answer.Query == "" {
			return answer.Result, failure
		}
		rows, err := query(db, answer.Query)
		failure = errors.Join(failure, err)
		send(map[string]any{"callback": "rows", "arguments": rows})
	}
}

func write(db rollcall.Querier, name string, arguments ...any) error {
	_, err := relay[any](db, name, arguments...)
	return err
}

func query(db rollcall.Querier, statement string) ([][]*string, error) {
	found := [][]*string{}
	rows, err := db.QueryContext(context.Background(), statement)
	if err != nil {
		return found, err
	}
	defer rows.Close()
	for rows.Next() {
		columns, err := rows.Columns()
		must(err)
		values := make([]*string, len(columns))
		targets := make([]any, len(columns))
		for i := range values {
			targets[i] = &values[i]
		}
		must(rows.Scan(targets...))
		found = append(found, values)
	}
	return found, rows.Err()
}

type reporter struct{}

func (reporter) Write(line []byte) (int, error) {
	return len(line), write(nil, "report", strings.TrimSpace(string(line)))
}

// A row is a LoginRow whose email can be decoded from JSON.
type row struct {
	rollcall.LoginRow
	Email *string
}

func (r row) converted() *rollcall.LoginRow {
	if r.Email != nil {
		r.LoginRow.Email = sql.NullString{String: *r.Email, Valid: true}
	}
	return &r.LoginRow
}

// plainStore has only the nine methods.
type plainStore struct{}

func (plainStore) Members(_ context.Context, db rollcall.Querier, org string) ([]rollcall.LoginRow, error) {
	rows, err := relay[[]row](db, "members", org)
	var logins []rollcall.LoginRow
	for _, one := range rows {
		logins = append(logins, *one.converted())
	}
	return logins, err
}

func (plainStore) Login(_ context.Context, db rollcall.Querier, org, id string) (*rollcall.LoginRow, error) {
	found, err := relay[*row](db, "login", org, id)
	if found == nil {
		return nil, err
	}
	return found.converted(), err
}

func (plainStore) Holders(_ context.Context, db rollcall.Querier, org, email string) ([]string, error) {
	return relay[[]string](db, "holders", org, email)
}

func (plainStore) AddLogin(_ context.Context, db rollcall.Querier, org, email, name string) (string, error) {
	return relay[string](db, "add_login", org, email, name)
}

func (plainStore) SetEmail(_ context.Context, db rollcall.Querier, org, id, email string) error {
	return write(db, "set_email", org, id, email)
}

func (plainStore) EndCredentials(_ context.Context, db rollcall.Querier, org, id string) error {
	return write(db, "end_credentials", org, id)
}

func (plainStore) AddMember(_ context.Context, db rollcall.Querier, org, id string, roles []string) error {
	return write(db, "add_member", org, id, roles)
}

func (plainStore) SetRoles(_ context.Context, db rollcall.Querier, org, id string, oldRoles, newRoles []string) error {
	return write(db, "set_roles", org, id, oldRoles, newRoles)
}

func (plainStore) RemoveMember(_ context.Context, db rollcall.Querier, org, id string) error {
	return write(db, "remove_member", org, id)
}

// fullStore also has the optional methods.
type fullStore struct{ plainStore }

func (fullStore) HasSeat(_ context.Context, db rollcall.Querier, org string) (bool, error) {
	return relay[bool](db, "has_seat", org)
}

func (fullStore) SetName(_ context.Context, db rollcall.Querier, org, id, name string) error {
	return write(db, "set_name", org, id, name)
}

func (fullStore) Synced(_ context.Context, db rollcall.Querier, org, id string, person *rollcall.Person) error {
	if person == nil {
		return write(db, "synced", org, id, nil)
	}
	return write(db, "synced", org, id, person.Email)
}

func newMirror(base rollcall.Mirror, r request) (rollcall.LoginsMirror, error) {
	base.URL = r.URL
	base.Token = r.Token
	base.Timeout = time.Duration(r.Timeout * float64(time.Second))
	base.Budget = time.Duration(r.Budget * float64(time.Second))
	options := rollcall.LoginOptions{Logins: fullStore{}, Roles: r.Roles, Guest: r.Guest}
	options.PublicMembers = r.PublicMembers
	if len(r.Without) > 0 {
		options.Logins = plainStore{}
	}
	return rollcall.NewLoginsMirror(base, options)
}

func perform(base rollcall.Mirror, r request) (any, error) {
	// The compiler refuses a store that lacks a method, and the fields App and Domains.
	if r.Call == "new" && (len(r.Without) > 0 || r.Domains != nil || r.Callbacks) {
		return "impossible", nil
	}
	mirror, err := newMirror(base, r)
	if err != nil {
		return nil, err
	}
	ctx := context.Background()
	switch r.Call {
	case "new":
		return nil, nil
	case "connect":
		return mirror.Connect(ctx, r.Org, rollcall.Options{Provider: r.Provider, Settings: r.Settings, Imported: r.Imported})
	case "disconnect":
		return nil, mirror.Disconnect(ctx, r.Org)
	case "accept":
		result, err := mirror.Accept(ctx, r.Org, r.Invitation)
		return map[string]any{"login": result.Login, "refusal": result.Refusal}, err
	case "check":
		return nil, check(ctx, mirror, r)
	default:
		return mirror.CatchUp(ctx, r.Org)
	}
}

func check(ctx context.Context, mirror rollcall.LoginsMirror, r request) error {
	options := rollcall.CheckOptions{
		Customers:      [2]string{"maple", "oak"},
		SignUp:         func(email string) (string, error) { return relay[string](mirror.DB, "sign_up", email) },
		SignsIn:        func(id string) (bool, error) { return relay[bool](mirror.DB, "signs_in", id) },
		ClearEmail:     func(id string) error { return write(mirror.DB, "clear_email", id) },
		SignUpVerifies: r.Check.SignUpVerifies,
		Owner:          r.Check.Owner,
	}
	if r.Check.HasAccess {
		options.HasAccess = func(org, id string) (bool, error) { return relay[bool](mirror.DB, "has_access", org, id) }
	}
	return rollcall.CheckLogins(ctx, mirror, options)
}

// database returns what MIRROR_DATABASE names. See ../shop.py.
func database() (driver, source string, dialect rollcall.Dialect) {
	if os.Getenv("MIRROR_DATABASE") == "mariadb" {
		return "mysql", "root@unix(" + os.Getenv("MARIADB_SOCKET") + ")/shop", rollcall.MariaDB
	}
	return "postgres", "", rollcall.PostgreSQL
}

func main() {
	log.SetOutput(reporter{})
	driver, source, dialect := database()
	db, err := sql.Open(driver, source)
	must(err)
	// Applications on SQLite often have one connection, so the mirror must never wait for a second.
	db.SetMaxOpenConns(1)
	for input.More() {
		var r request
		must(input.Decode(&r))
		if result, err := perform(rollcall.Mirror{DB: db, Dialect: dialect}, r); err != nil {
			send(map[string]any{"error": err.Error(), "refused": errors.Is(err, rollcall.ErrConnectRefused)})
		} else {
			send(map[string]any{"result": result})
		}
	}
}
