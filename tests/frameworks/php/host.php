<?php

// The application around the code of docs/guides/other-languages.md. It takes all keys as verified.
require getcwd() . '/access.php';

function route(string $path): ?array
{
    if ($path === '/sign_in') {
        ['customer' => $customer, 'key' => $key] = $_POST;
        $account = signIn(new PDO(getenv('DSN')), $customer, $key);
        $_SESSION = $account === null ? [] : compact('customer', 'key', 'account');
        return $_SESSION ?: null;
    }

    $access = $_SESSION ? access($_SESSION['customer'], $_SESSION['key']) : null;
    if ($access === null) {
        session_destroy();
        return null;
    }
    return ['account' => $_SESSION['account'], 'roles' => $access['roles']];
}

session_start(['save_path' => getcwd()]);
try {
    $result = route($_SERVER['REQUEST_URI']);
    http_response_code($result === null ? 403 : 200);
    echo json_encode($result);
} catch (RuntimeException $error) {
    http_response_code(503);
    echo $error->getMessage();
}
