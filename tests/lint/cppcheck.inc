/* cppcheck reads no system headers, and cannot parse a head of <sys/queue.h> that has no name.
 * These cannot be options: given a semicolon in -D, cppcheck silently checks nothing. */
#define LIST_HEAD(name, type) \
    struct {                  \
        struct type *first;   \
    }
#define TAILQ_HEAD(name, type)  LIST_HEAD(name, type)
#define STAILQ_HEAD(name, type) LIST_HEAD(name, type)

/* Debian 12's cppcheck knows only C11. It skips the few functions whose definitions begin with an
 * attribute. */
#define nullptr       ((void *)0)
#define static_assert _Static_assert
#define thread_local  _Thread_local
#define constexpr     const
