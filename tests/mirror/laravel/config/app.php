<?php

use Illuminate\Support\Facades;

return [
    'env' => env('APP_ENV', 'local'),
    'providers' => [
        Illuminate\Bus\BusServiceProvider::class,
        Illuminate\Cache\CacheServiceProvider::class,
        Illuminate\Database\DatabaseServiceProvider::class,
        Illuminate\Filesystem\FilesystemServiceProvider::class,
        Illuminate\Foundation\Providers\ConsoleSupportServiceProvider::class,
        Illuminate\Foundation\Providers\FoundationServiceProvider::class,
        Illuminate\Queue\QueueServiceProvider::class,
        App\Providers\AppServiceProvider::class,
    ],
    'aliases' => ['Artisan' => Facades\Artisan::class, 'Cache' => Facades\Cache::class, 'DB' => Facades\DB::class],
];
