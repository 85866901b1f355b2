<?php

declare(strict_types=1);

namespace App;

use Illuminate\Foundation\Auth\User;
use Illuminate\Support\Collection;
use Illuminate\Support\Facades\DB;
use Illuminate\Support\Facades\Password;
use Illuminate\Support\Facades\Schema;
use PDO;
use Rollcall\LoginRow;
use Rollcall\LoginStore;

/**
 * The store for Laravel. Its tables need unique indexes on `logins (email)` and on `memberships (login_id, org)`.
 * The methods do not need $db, because Laravel's queries and models already run in the mirror's transaction.
 */
class Shop extends LoginStore
{
    /** Returns a bcrypt hash whose password nobody knows. A session must end when the hash changes. */
    public static function unknownPassword(): string
    {
        return '$2y$12$' . substr(bin2hex(random_bytes(27)), 1);
    }

    public function members(PDO $db, string $org): Collection
    {
        return $this->logins('org', $org);
    }

    /** Hides a login with a retired email. If you anonymise logins instead of deleting them, hide those too. */
    public function login(PDO $db, string $org, string $id): ?LoginRow
    {
        $login = $this->logins('logins.id', $id)->first();
        return str_ends_with($login->email ?? '', '@former.invalid') ? null : $login;
    }

    /** The sign-up stores emails in lower case. If yours does not, compare them without case. */
    public function holders(PDO $db, string $org, string $email): Collection
    {
        return DB::table('logins')->where('email', $email)->pluck('id');
    }

    public function addLogin(PDO $db, string $org, string $email, string $name): int
    {
        return DB::table('logins')->insertGetId(['email' => $email, 'name' => $name, 'verified' => true]);
    }

    public function setEmail(PDO $db, string $org, string $id, string $email): void
    {
        $this->endResetLinks($id);
        DB::table('logins')->where('id', $id)->update(['email' => $email, 'verified' => true]);
    }

    /** If you store passkeys, linked sign-ins or other API keys than Sanctum's, delete them here too. */
    public function endCredentials(PDO $db, string $org, string $id): void
    {
        DB::table('logins')->where('id', $id)->update(['password_digest' => self::unknownPassword()]);
        if (Schema::hasColumn('logins', 'remember_token')) {
            DB::table('logins')->where('id', $id)->update(['remember_token' => null]);
        }
        $this->endResetLinks($id);
        $this->endStoredSessions($id);
        $this->endSanctumTokens($id);
    }

    public function addMember(PDO $db, string $org, string $id, array $roles): void
    {
        DB::table('memberships')->insert(['org' => $org, 'login_id' => $id, 'role' => $roles[0]]);
    }

    public function setRoles(PDO $db, string $org, string $id, array $old, array $new): void
    {
        $membership = DB::table('memberships')->where(['org' => $org, 'login_id' => $id]);
        $membership->whereRaw("COALESCE(role, '') = ?", [$old[0]])->update(['role' => $new[0]]);
    }

    /** If members have API keys, also delete those for this customer. */
    public function removeMember(PDO $db, string $org, string $id): void
    {
        DB::table('memberships')->where(['org' => $org, 'login_id' => $id])->delete();
    }

    private function endResetLinks(string $id): void
    {
        $table = config('auth.passwords.users.table', 'password_reset_tokens');
        if (config('auth.passwords.users.driver') === 'cache' || Schema::hasTable($table)) {
            $email = DB::table('logins')->where('id', $id)->value('email');
            Password::broker('users')->deleteToken((new User())->forceFill(['email' => $email ?? '']));
        }
    }

    private function endStoredSessions(string $id): void
    {
        $connection = DB::connection(config('session.connection'));
        $table = config('session.table', 'sessions');
        if ($connection->getSchemaBuilder()->hasColumns($table, ['user_id', 'payload'])) {
            $connection->table($table)->where('user_id', $id)->delete();
        }
    }

    private function endSanctumTokens(string $id): void
    {
        if (Schema::hasTable('personal_access_tokens')) {
            $type = app(config('auth.providers.users.model'))->getMorphClass();
            DB::table('personal_access_tokens')->where(['tokenable_type' => $type, 'tokenable_id' => $id])->delete();
        }
    }

    /** @return Collection<LoginRow> */
    private function logins(string $column, string $value): Collection
    {
        return DB::table('logins')
            ->leftJoin('memberships', 'login_id', 'logins.id')
            ->where($column, $value)
            ->get(['logins.*', 'org', 'role'])
            ->groupBy('id')
            ->map(fn (Collection $rows): LoginRow => new LoginRow(
                id: $rows[0]->id,
                email: $rows[0]->email,
                name: $rows[0]->name,
                verified: (bool) $rows[0]->verified,
                staff: (bool) $rows[0]->staff,
                roles: $rows->whereNotNull('org')->pluck('role', 'org')->map(fn ($role): array => [$role])->all(),
            ));
    }
}
