#include "app/worker/http/deactivation.h"

#include <criterion/criterion.h>

#define PATCH(operations) "{\"Operations\": [" operations "]}"

Test(deactivation, is_recognised_in_the_forms_of_providers)
{
    static const struct {
        const char *body;
        bool deactivates;
    } cases[] = {
        {" {\"userName\": 7, \"active\" : false }", true},
        {PATCH("{\"op\":\"replace\",\"value\":{\"active\":false}}"), true},
        {PATCH("7, {\"op\":\"Replace\",\"path\":\"Active\",\"value\":\"False\"}"), true},
        {PATCH("{\"path\":\"active\",\"value\":[false]}"), true},
        {PATCH("{\"path\":\"badge\",\"value\":{\"active\":false}}"), false},
        {"{\"active\":true,\"emails\":[{\"primary\":false}]}", false},
        {"{\"active\":false", false},
        {"\xef\xbb\xbf{\"active\":false}", true},
        {PATCH("{\"value\":[{\"urn:ietf:params:scim:schemas:core:2.0:User\":{\"active\":false}}]}"),
         true},
        {PATCH("{\"path\":\" active\",\"value\":[{\"value\":\"False\"}]}"), true},
        {PATCH("{\"path\":\"active\",\"value\":[{\"value\":\"True\"}]}"), false},
        {PATCH("{\"op\":\"replace\",\"path\":\"active\"}"), true},
        {"{\"ACTIVE\":\"no\"}", true},
        {"{\"acTive\":false}", true},
        {PATCH("{\"path\":\"actiVe\",\"value\":false}"), true},
        {"{\"title\":\"active\"}", false},
        {"false", false},
        {"", false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        cr_expect(deactivation_is_in(bytes_of_text(cases[i].body)) == cases[i].deactivates, "%s",
                  cases[i].body);
}
