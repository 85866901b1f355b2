<?php

// From the guide: routes/console.php

Artisan::command('connect', function (): void {
    // From the guide: In a controller
    $this->line($link);
});

Artisan::command('status', fn () => $this->line(Cache::get('rollcall.maple')));
