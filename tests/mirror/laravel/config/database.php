<?php

$mysql = [
    'driver' => 'mysql',
    'unix_socket' => env('MARIADB_SOCKET'),
    'database' => 'shop',
    'username' => 'root',
    'charset' => 'utf8mb4',
    'collation' => 'utf8mb4_unicode_ci',
    'strict' => true,
];

return [
    'default' => env('MIRROR_DATABASE'),
    'migrations' => 'migrations',
    'connections' => [
        'mariadb' => $mysql,
        'mysql' => $mysql,
        'postgresql' => ['driver' => 'pgsql', 'database' => 'postgres', 'schema' => 'public'],
        'sqlite' => ['driver' => 'sqlite', 'database' => env('SQLITE_FILE')],
    ],
];
