<?php

// Serves the calls of ../job.py with the PHP package and the example's store.

declare(strict_types=1);

namespace Rollcall;

use Example\Shop;
use PDO;

use function Example\query;

require __DIR__ . '/../../../app/clients/php/tests/bootstrap.php';
require __DIR__ . '/../../../app/clients/php/example/shop.php';
require __DIR__ . '/protocol.php';

function checkShop(PDO $db, object $request): void
{
    $signUp = function (?string $email) use ($db): string {
        $insert = $db->prepare("INSERT INTO logins (email, password_digest) VALUES (lower(?), 'chosen')");
        $insert->execute([$email]);
        return $db->lastInsertId();
    };
    $sql = "SELECT id FROM logins WHERE id = ? AND password_digest = 'chosen'";
    $signsIn = fn (string $id): bool => query($db, $sql, $id)->fetchAll() !== [];
    putenv("ROLLCALL_URL=$request->url");
    putenv("ROLLCALL_TOKEN=$request->token");
    checkLogins(Shop::mirror($db), $request->customers, $signUp, $signsIn);
}

$db = connectToShop();
serve(fn (object $request): mixed => match ($request->call) {
    'check' => checkShop($db, $request),
    'sql' => (string) $db->query($request->query)->fetchColumn(),
    default => perform($request, new Shop(), db: $db),
});
