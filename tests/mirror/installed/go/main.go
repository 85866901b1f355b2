// This program runs the installed module once, for packages_test.py.
package main

import (
	"context"
	"database/sql"
	"log"
	"os"

	_ "github.com/lib/pq"

	"rollcall"
	"shop/shop"
)

func main() {
	db, err := sql.Open("postgres", "dbname=postgres sslmode=disable")
	if err != nil {
		log.Fatal(err)
	}
	mirror, err := shop.NewMirror(db, rollcall.PostgreSQL)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := mirror.CatchUp(context.Background(), os.Getenv("ORG")); err != nil {
		log.Fatal(err)
	}
}
