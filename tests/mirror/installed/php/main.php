<?php

// Runs the installed package once, for packages_test.py.

declare(strict_types=1);

require 'vendor/autoload.php';
require 'vendor/rollcall/mirror/example/shop.php';

Example\Shop::mirror(new PDO('pgsql:'))->catchUp(getenv('ORG'));
