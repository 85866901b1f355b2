<?php

namespace App\Providers;

class AppServiceProvider extends \Illuminate\Support\ServiceProvider
{
    public function register(): void
    {
        // From the guide: app/Providers/AppServiceProvider.php
    }
}
