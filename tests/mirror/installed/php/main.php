<?php

// Runs the installed package once, for packages_test.py.

declare(strict_types=1);

require 'vendor/autoload.php';
require 'vendor/rollcall/mirror/example/shop.php';

function_exists('Rollcall\checkLogins') || throw new Error('Composer has not loaded checkLogins');
Example\Shop::mirror(new PDO('pgsql:'))->catchUp(getenv('ORG'));
