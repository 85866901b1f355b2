package shop

import java.sql.ResultSet
import java.util.Optional
import javax.sql.DataSource
import rollcall.mirror.LoginRow
import rollcall.mirror.LoginStore
import rollcall.mirror.Mirror
import rollcall.mirror.Person
import rollcall.mirror.Scope
import rollcall.mirror.Transactions

fun mirror(url: String, token: String, source: DataSource): Mirror =
    Mirror.builder(url, token, Transactions.jdbc(source), Store()).roles("admin", "member").build()

fun domainOf(login: LoginRow): String? = login.email?.substringAfter('@')

/** A store in plain JDBC. The test only compiles it. */
class Store : LoginStore {
    override fun members(scope: Scope): List<LoginRow> =
        scope
            .query("SELECT login FROM members WHERE org = ?", scope.org()) { it.getString(1) }
            .map { login(scope, it).get() }

    override fun login(scope: Scope, id: String): Optional<LoginRow> {
        val roles =
            scope.query("SELECT org, role FROM members WHERE login = ?", id) {
                it.getString(1) to listOf(it.getString(2))
            }
        val rows =
            scope.query("SELECT email, verified FROM logins WHERE id = ?", id) {
                LoginRow(id, it.getString(1), null, it.getBoolean(2), false, roles.toMap())
            }
        return Optional.ofNullable(rows.firstOrNull())
    }

    override fun holders(scope: Scope, email: String): List<String> =
        scope.query("SELECT id FROM logins WHERE lower(email) = ?", email) { it.getString(1) }

    override fun addLogin(scope: Scope, email: String, name: String): String {
        scope.update("INSERT INTO logins (email, verified) VALUES (?, true)", email)
        return holders(scope, email).single()
    }

    override fun setEmail(scope: Scope, id: String, email: String) =
        scope.update("UPDATE logins SET email = ?, verified = true WHERE id = ?", email, id)

    override fun endCredentials(scope: Scope, id: String) =
        scope.update("UPDATE logins SET password = NULL WHERE id = ?", id)

    override fun addMember(scope: Scope, id: String, roles: List<String>) =
        scope.update("INSERT INTO members VALUES (?, ?, ?)", scope.org(), id, roles.first())

    override fun setRoles(scope: Scope, id: String, oldRoles: List<String>, newRoles: List<String>) {
        val sql = "UPDATE members SET role = ? WHERE org = ? AND login = ? AND role = ?"
        scope.update(sql, newRoles.first(), scope.org(), id, oldRoles.first())
    }

    override fun removeMember(scope: Scope, id: String) =
        scope.update("DELETE FROM members WHERE org = ? AND login = ?", scope.org(), id)

    override fun synced(scope: Scope, id: String, person: Person?) {
        if (person == null) return
        val roles = person.roles?.joinToString()
        scope.update("INSERT INTO audit VALUES (?, ?, ?)", scope.org(), id, roles)
    }
}

private fun <T> Scope.query(sql: String, value: String, read: (ResultSet) -> T): List<T> =
    connection().prepareStatement(sql).use { statement ->
        statement.setString(1, value)
        val rows = statement.executeQuery()
        buildList { while (rows.next()) add(read(rows)) }
    }

private fun Scope.update(sql: String, vararg values: String?) {
    connection().prepareStatement(sql).use { statement ->
        values.forEachIndexed { index, value -> statement.setString(index + 1, value) }
        statement.executeUpdate()
    }
}
