<?php

declare(strict_types=1);

namespace Example;

use PDO;
use PDOStatement;
use Rollcall\LoginRow;
use Rollcall\LoginsMirror;
use Rollcall\LoginStore;

/**
 * The store for plain PDO. Load the package first, and adapt the store to your own tables.
 * They need unique indexes on `logins (email)` and on `memberships (login_id, org)`.
 */
final class Shop extends LoginStore
{
    /** Returns the mirror on which the application calls `connect`, `catchUp`, `accept` and `disconnect`. */
    public static function mirror(PDO $db): LoginsMirror
    {
        return new LoginsMirror(
            url: getenv('ROLLCALL_URL'),
            token: getenv('ROLLCALL_TOKEN'),
            db: $db,
            logins: new self(),
            roles: ['admin', 'member'],
        );
    }

    /** Returns a bcrypt hash whose password nobody knows. A session must end when the hash changes. */
    public static function unknownPassword(): string
    {
        return '$2y$12$' . substr(bin2hex(random_bytes(27)), 1);
    }

    public function members(PDO $db, string $org): array
    {
        $sql = 'SELECT logins.*, org, role FROM logins JOIN memberships ON login_id = logins.id WHERE org = ?';
        return self::logins(query($db, $sql, $org));
    }

    /** Hides a login with a retired email. If you anonymise logins instead of deleting them, hide those too. */
    public function login(PDO $db, string $org, string $id): ?LoginRow
    {
        $sql = 'SELECT logins.*, org, role
            FROM logins LEFT JOIN memberships ON login_id = logins.id WHERE logins.id = ?';
        $login = self::logins(query($db, $sql, $id))[0] ?? null;
        return str_ends_with($login->email ?? '', '@former.invalid') ? null : $login;
    }

    /** The sign-up stores emails in lower case. If yours does not, compare them without case. */
    public function holders(PDO $db, string $org, string $email): array
    {
        return query($db, 'SELECT id FROM logins WHERE email = ?', $email)->fetchAll(PDO::FETCH_COLUMN);
    }

    public function addLogin(PDO $db, string $org, string $email, string $name): string
    {
        query($db, 'INSERT INTO logins (email, name, verified) VALUES (?, ?, true)', $email, $name);
        return (string) query($db, 'SELECT id FROM logins WHERE email = ?', $email)->fetchColumn();
    }

    public function setEmail(PDO $db, string $org, string $id, string $email): void
    {
        query($db, 'UPDATE logins SET email = ?, verified = true WHERE id = ?', $email, $id);
    }

    /** If you store sessions, passkeys, linked sign-ins, API keys or pending resets, delete them here. */
    public function endCredentials(PDO $db, string $org, string $id): void
    {
        query($db, 'UPDATE logins SET password_digest = ? WHERE id = ?', self::unknownPassword(), $id);
    }

    public function addMember(PDO $db, string $org, string $id, array $roles): void
    {
        query($db, 'INSERT INTO memberships (org, login_id, role) VALUES (?, ?, ?)', $org, $id, $roles[0]);
    }

    public function setRoles(PDO $db, string $org, string $id, array $old, array $new): void
    {
        $sql = "UPDATE memberships SET role = ? WHERE org = ? AND login_id = ? AND COALESCE(role, '') = ?";
        query($db, $sql, $new[0], $org, $id, $old[0]);
    }

    /** If members have API keys, also delete those for this customer. */
    public function removeMember(PDO $db, string $org, string $id): void
    {
        query($db, 'DELETE FROM memberships WHERE org = ? AND login_id = ?', $org, $id);
    }

    /**
     * Merges the rows of each login, which has one row for each membership.
     *
     * @return list<LoginRow>
     */
    private static function logins(PDOStatement $rows): array
    {
        $logins = [];
        foreach ($rows as $row) {
            $roles = $logins[$row['id']]->roles ?? [];
            if ($row['org'] !== null) {
                $roles[$row['org']] = [$row['role']];
            }
            $logins[$row['id']] = new LoginRow(
                id: $row['id'],
                email: $row['email'],
                name: $row['name'],
                verified: (bool) $row['verified'],
                staff: (bool) $row['staff'],
                roles: $roles,
            );
        }
        return array_values($logins);
    }
}

function query(PDO $db, string $sql, string ...$values): PDOStatement
{
    $statement = $db->prepare($sql);
    $statement->execute($values);
    return $statement;
}
