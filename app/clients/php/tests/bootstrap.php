<?php

/** Loads the package as composer.json describes it, so that the tests also run without `composer install`. */

declare(strict_types=1);

$package = dirname(__DIR__);
$autoload = json_decode(file_get_contents("$package/composer.json"), true, flags: JSON_THROW_ON_ERROR)['autoload'];

spl_autoload_register(function (string $class) use ($package, $autoload): void {
    $file = "$package/" . strtr($class, $autoload['psr-4']) . '.php';
    if (is_file($file)) {
        require $file;
    }
});
foreach ([...$autoload['files'], 'tests/cases.php'] as $file) {
    require_once "$package/$file";
}
