<?php

// Generated from app/clients/php/laravel/create_rollcall_tables.php.
// In Rollcall's tree, edit that file instead.

declare(strict_types=1);

use Illuminate\Database\Migrations\Migration;
use Illuminate\Database\Schema\Blueprint;
use Illuminate\Support\Facades\Schema;

return new class extends Migration {
    public function up(): void
    {
        $this->createIfMissing('rollcall_directories', function (Blueprint $table): void {
            $table->string('customer', 63)->primary();
            $table->text('directory');
            // A negative revision is the negated time of a disconnection that Rollcall has not acknowledged.
            $table->bigInteger('revision')->default(0);
        });
        $this->createIfMissing('rollcall_links', function (Blueprint $table): void {
            // Use a binary collation, because MySQL and MariaDB ignore case, and two logins may differ only in
            // case.
            $table->charset = 'utf8mb4';
            $table->collation = 'utf8mb4_bin';
            $table->id();
            $table->string('customer', 63);
            $table->string('login', 255);
            $table->text('user_id');
            $table->text('user_key');
            // A state may end in "?" and "!", which mark an email that may be outdated.
            $table->text('state');
            $table->unique(['customer', 'login']);
        });
    }

    /**
     * Does not drop the tables, because they may have existed before this migration. Also, their rows record who has
     * had each account, which prevents a new person from getting a leaver's account.
     */
    public function down(): void
    {
    }

    private function createIfMissing(string $name, Closure $columns): void
    {
        if (Schema::getConnection()->getTablePrefix() !== '') {
            throw new RuntimeException(
                "Rollcall: $name must not get a table prefix; create it with the SQL of docs/guides/mirror.md",
            );
        }
        if (!Schema::hasTable($name)) {
            Schema::create($name, $columns);
        }
    }
};
