/* The HTTP methods that the worker tells apart. */
#ifndef ROLLCALL_APP_METHOD_H
#define ROLLCALL_APP_METHOD_H

enum method {
    METHOD_GET,
    METHOD_HEAD,
    METHOD_POST,
    METHOD_PUT,
    METHOD_PATCH,
    METHOD_DELETE,
    METHOD_OPTIONS,
    METHOD_OTHER, /* any other method; no resource supports it */
};

#endif
