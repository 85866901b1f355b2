# The rules for app/openapi.json. Generators of typed languages need both.
# References stay unresolved, because resolving one would hide the keywords beside it.
rules:
  integer-has-format:
    message: An integer needs a format, or generators give it 32 bits.
    severity: error
    resolved: false
    given: $..type^
    then:
      function: schema
      functionOptions:
        schema:
          if:
            properties:
              type:
                anyOf: [{const: integer}, {type: array, contains: {const: integer}}]
          then: {required: [format]}

  constant-has-type:
    message: A const or an enum needs a type, or generators refuse it.
    severity: error
    resolved: false
    given: [$..const^, $..enum^]
    then: {field: type, function: defined}
