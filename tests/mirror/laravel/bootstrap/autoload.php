<?php

// Debian's packages are in the include path, and need no Composer.
require_once 'Illuminate/autoload.php';
require_once 'Mockery/autoload.php';
require_once __DIR__ . '/../vendor/rollcall/mirror/tests/bootstrap.php';
require_once __DIR__ . '/../app/Kernel.php';
require_once __DIR__ . '/../app/Providers/AppServiceProvider.php';
require_once __DIR__ . '/../app/Shop.php';
