<?php

// A former employee keeps sessions and tokens of Laravel, while the guide's store passes the login on.

use App\Shop;
use Illuminate\Auth;
use Illuminate\Contracts\Auth\CanResetPassword;
use Illuminate\Contracts\Console\Kernel;
use Illuminate\Database\Eloquent\Relations\Relation;
use Illuminate\Database\Schema\Blueprint;
use Illuminate\Foundation\Application;
use Illuminate\Foundation\Testing\TestCase;
use Illuminate\Http\Request;
use Illuminate\Session;
use Illuminate\Support\Facades\Password;
use Illuminate\Support\Facades\Schema;

class Login extends Illuminate\Foundation\Auth\User
{
    public $timestamps = false;
    protected $guarded = [];

    // From the guide: In your model of a login
}

/** Stands in for the driver `cache` of Laravel 12, which is newer than Debian's Laravel. */
class CachedTokens implements Auth\Passwords\TokenRepositoryInterface
{
    public function create(CanResetPassword $user): string
    {
        return Cache::rememberForever($user->getEmailForPasswordReset(), uniqid(...));
    }

    public function exists(CanResetPassword $user, $token): bool
    {
        return Cache::get($user->getEmailForPasswordReset()) === $token;
    }

    public function recentlyCreatedToken(CanResetPassword $user): bool
    {
        return false;
    }

    public function delete(CanResetPassword $user): void
    {
        Cache::forget($user->getEmailForPasswordReset());
    }

    public function deleteExpired(): void
    {
    }
}

class CredentialsTest extends TestCase
{
    private Login $login;

    public function createApplication(): Application
    {
        $app = require __DIR__ . '/../../bootstrap/app.php';
        $app->make(Kernel::class)->bootstrap();
        config([
            'app.key' => str_repeat('k', 32),
            'database.default' => 'memory',
            'database.connections.memory' => ['driver' => 'sqlite', 'database' => ':memory:'],
            'hashing.bcrypt.rounds' => 4,
            'session' => ['driver' => 'array', 'table' => 'sessions', 'lifetime' => 120, 'cookie' => 'session',
                'path' => '/', 'domain' => null, 'secure' => false],
            'auth.defaults' => ['guard' => 'web', 'passwords' => 'users'],
            'auth.guards.web' => ['driver' => 'session', 'provider' => 'users'],
            'auth.providers.users' => ['driver' => 'eloquent', 'model' => Login::class],
            'auth.passwords.users' => ['provider' => 'users', 'table' => 'password_resets', 'expire' => 60],
        ]);
        array_map($app->register(...), [Auth\AuthServiceProvider::class, Session\SessionServiceProvider::class,
            Auth\Passwords\PasswordResetServiceProvider::class, Illuminate\Cookie\CookieServiceProvider::class,
            Illuminate\Hashing\HashServiceProvider::class]);
        return $app;
    }

    protected function setUp(): void
    {
        parent::setUp();
        $this->addTable('logins', 'email', 'verified', 'password_digest', 'remember_token');
        $this->login = Login::create(['email' => 'ann@maple.example', 'remember_token' => 'cookie']);
    }

    private function addTable(string $name, string ...$columns): void
    {
        Schema::create($name, function (Blueprint $table) use ($columns): void {
            if (!in_array('id', $columns, true)) {
                $table->id();
            }
            array_map(fn (string $column) => $table->string($column)->nullable(), $columns);
        });
    }

    private function endCredentials(): void
    {
        DB::transaction(fn () => (new Shop())->endCredentials(DB::getPdo(), 'maple', (string) $this->login->id));
    }

    private function passesTheMiddleware(): bool
    {
        $request = Request::create('/');
        $request->setLaravelSession(app('session.store'));
        $request->setUserResolver(fn () => $this->login->fresh());
        auth()->setUser($request->user());
        try {
            return app(Session\Middleware\AuthenticateSession::class)->handle($request, fn () => true);
        } catch (Auth\AuthenticationException) {
            return false;
        }
    }

    public function test_a_stored_session_ends_without_a_password(): void
    {
        $this->addTable('sessions', 'id', 'user_id', 'ip_address', 'user_agent', 'payload', 'last_activity');
        $sessions = fn () => new Session\DatabaseSessionHandler(DB::connection(), 'sessions', 120, app());
        foreach (['ann' => $this->login, 'bob' => Login::create([])] as $name => $login) {
            auth()->setUser($login);
            $sessions()->write($name, 'signed in');
        }
        $this->endCredentials();
        $this->assertSame(['', 'signed in'], [$sessions()->read('ann'), $sessions()->read('bob')]);
    }

    public function test_a_session_of_another_driver_ends_without_a_password(): void
    {
        $this->assertTrue($this->passesTheMiddleware() && $this->passesTheMiddleware());
        $this->endCredentials();
        $this->assertFalse($this->passesTheMiddleware());
    }

    public function test_a_table_of_other_sessions_is_left_alone(): void
    {
        $this->addTable('sessions', 'user_id', 'title');
        DB::table('sessions')->insert(['user_id' => $this->login->id, 'title' => 'A talk']);
        $this->endCredentials();
        $this->assertSame(1, DB::table('sessions')->count());
    }

    public function test_the_cookie_that_remembers_a_login_ends(): void
    {
        $remembered = fn () => auth()->getProvider()->retrieveByToken($this->login->id, 'cookie');
        $this->assertNotNull($remembered());
        $this->endCredentials();
        $this->assertNull($remembered());
    }

    public function test_a_reset_link_ends_also_with_a_rename(): void
    {
        $this->addTable('password_resets', 'email', 'token', 'created_at');
        $this->assertResetLinksEnd();
    }

    /** @group cache */
    public function test_a_reset_link_in_the_cache_ends_too(): void
    {
        config(['auth.passwords.users' => ['driver' => 'cache', 'provider' => 'users', 'expire' => 60]]);
        Password::swap(new class (app()) extends Auth\Passwords\PasswordBrokerManager {
            protected function createTokenRepository(array $config): CachedTokens
            {
                return new CachedTokens();
            }
        });
        $this->assertResetLinksEnd();
    }

    private function assertResetLinksEnd(): void
    {
        $colleague = Login::create(['email' => 'bob@maple.example']);
        $colleaguesToken = Password::createToken($colleague);
        $rename = fn () => (new Shop())->setEmail(DB::getPdo(), 'maple', (string) $this->login->id, 'a@maple.example');
        foreach ([$this->endCredentials(...), $rename] as $change) {
            $token = Password::createToken($this->login);
            $this->assertTrue(Password::tokenExists($this->login, $token));
            $change();
            $this->assertFalse(Password::tokenExists($this->login, $token));
        }
        $this->assertTrue(Password::tokenExists($colleague, $colleaguesToken));
    }

    /** Debian has no Sanctum, so these are the rows of its relation `tokens`. */
    public function test_only_the_logins_own_tokens_of_sanctum_end(): void
    {
        $this->addTable('personal_access_tokens', 'tokenable_type', 'tokenable_id', 'name');
        foreach ([Login::class => [], 'person' => ['person' => Login::class]] as $type => $aliases) {
            Relation::morphMap($aliases, false);
            DB::table('personal_access_tokens')->delete();
            foreach (['own' => [$type, 1], 'colleague' => [$type, 2], 'device' => ['device', 1]] as $name => $owner) {
                $row = ['tokenable_type' => $owner[0], 'tokenable_id' => $owner[1], 'name' => $name];
                DB::table('personal_access_tokens')->insert($row);
            }
            $this->endCredentials();
            $this->assertSame(['colleague', 'device'], DB::table('personal_access_tokens')->pluck('name')->all());
        }
    }
}
