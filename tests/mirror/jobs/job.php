<?php

// Serves the calls of ../job.py with the PHP file and the guide's callbacks.

declare(strict_types=1);

namespace Rollcall;

use Example\Shop;
use PDO;

require __DIR__ . '/../../../app/clients/mirror/rollcall.php';
require __DIR__ . '/../../../app/clients/mirror/example/shop.php';

/** Asks the test for a verdict before each callback. */
final class WatchedShop implements App
{
    public function list(PDO $db, string $org): array
    {
        return $this->watch('list', '', null, func_get_args()) ?? [];
    }

    public function create(PDO $db, string $org, Person $person): ?string
    {
        return $this->watch('create', '', $person, func_get_args());
    }

    public function changed(PDO $db, string $org, string $login, ?Person $person): void
    {
        $this->watch('changed', $login, $person, func_get_args());
    }

    private function watch(string $callback, string $login, ?Person $person, array $arguments): mixed
    {
        echo json_encode(['callback' => $callback, 'login' => $login, 'key' => $person->key ?? '']), "\n";
        $verdict = json_decode(fgets(STDIN));
        $result = $verdict === 'skip' ? null : (new Shop())->$callback(...$arguments);
        return match ($verdict) {
            'crash' => exit(1),
            'fail' => throw new \RuntimeException('the test makes this callback fail'),
            default => $result,
        };
    }
}

function perform(PDO $db, object $request): mixed
{
    $mirror = new Mirror(
        url: $request->url,
        token: $request->token,
        db: $db,
        app: $request->watch ? new WatchedShop() : new Shop(),
        timeout: $request->timeout,
        budget: $request->budget,
    );
    $settings = ['default_role' => 'member'];
    return match ($request->call) {
        'connect' => $mirror->connect($request->org, provider: $request->provider, settings: $settings),
        'disconnect' => $mirror->disconnect($request->org),
        default => $mirror->catchUp($request->org),
    };
}

// A warning of PHP is no JSON, so it fails the test.
error_reporting(E_ALL);
ini_set('display_errors', 'stdout');

$socket = getenv('MARIADB_SOCKET');
$db = new PDO($socket ? "mysql:unix_socket=$socket;dbname=shop;charset=utf8mb4" : 'pgsql:');
while ($line = fgets(STDIN)) {
    try {
        echo json_encode(['result' => perform($db, json_decode($line))]), "\n";
    } catch (\Exception $error) {
        echo json_encode(['error' => $error->getMessage()]), "\n";
    }
}
