# RuboCop's defaults, with these exceptions.
AllCops:
  TargetRubyVersion: 3.1
  NewCops: enable
  SuggestExtensions: false

# Each file opens the module again, and lib/rollcall.rb documents it.
Style/Documentation:
  AllowedConstants: [Rollcall]

# `members` is the field's name in the cases and in the other languages.
Lint/StructNewOverride:
  Enabled: false

# A rule of the mirror stays in one method, and a run in one class, so that a reader can compare the languages.
Metrics/AbcSize:
  Max: 25
Metrics/ClassLength:
  Max: 120
Metrics/MethodLength:
  Max: 15

Metrics/ParameterLists:
  CountKeywordArgs: false
