<?php

declare(strict_types=1);

use Illuminate\Database\Migrations\Migration;
use Illuminate\Database\QueryException;
use Illuminate\Database\Schema\Blueprint;
use Illuminate\Support\Facades\Schema;

return new class extends Migration {
    /**
     * Returns a REVOKE for each table or sequence that is granted to `anon` or `authenticated`. Supabase grants new
     * tables to these roles, and its public API then serves them.
     */
    private const REVOCATIONS = <<<'SQL'
        SELECT format('REVOKE ALL ON %s FROM %s CASCADE', pg_class.oid::regclass,
            string_agg(DISTINCT grantee::regrole::text, ', ')) AS revocation
        FROM pg_class LEFT JOIN pg_attribute ON attrelid = pg_class.oid, aclexplode(relacl || attacl)
        WHERE grantee IN (to_regrole('anon'), to_regrole('authenticated')) AND grantee <> relowner
            AND pg_class.oid IN (to_regclass('rollcall_directories'), to_regclass('rollcall_links'),
                to_regclass(pg_get_serial_sequence('rollcall_links', 'id')))
        GROUP BY pg_class.oid
        SQL;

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
        if (Schema::getConnection()->getDriverName() === 'pgsql') {
            $this->revokePublicGrants();
        }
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
        if (!$this->hasTable($name)) {
            Schema::create($name, $columns);
        }
    }

    /** In PostgreSQL, older versions of Laravel overlook a table on which the role has no privilege. */
    private function hasTable(string $name): bool
    {
        $db = Schema::getConnection();
        if ($db->getDriverName() !== 'pgsql') {
            return Schema::hasTable($name);
        }
        $query = 'SELECT 1 FROM pg_tables WHERE schemaname = current_schema() AND tablename = ?';
        return $db->selectFromWriteConnection($query, [$name]) !== [];
    }

    /**
     * Only the owner of existing tables can revoke them. Another role's REVOKE fails or has no effect, so only a second
     * look at the grants tells the result.
     */
    private function revokePublicGrants(): void
    {
        $db = Schema::getConnection();
        $revocations = fn (): array => array_column($db->selectFromWriteConnection(self::REVOCATIONS), 'revocation');
        foreach ($revocations() as $revocation) {
            try {
                $db->transaction(fn (): bool => $db->statement($revocation));
            } catch (QueryException) {
                continue;
            }
        }
        if ($remaining = implode('; ', $revocations())) {
            error_log(
                "Rollcall's tables are granted to roles of Supabase's public API, and this migration could not " .
                "revoke that. As the tables' owner, run: $remaining;",
            );
        }
    }
};
