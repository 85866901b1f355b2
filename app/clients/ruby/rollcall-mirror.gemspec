# frozen_string_literal: true

Gem::Specification.new do |spec|
  spec.name = 'rollcall-mirror'
  spec.version = '0.15.0'
  spec.summary = "Keeps an application's members in step with its customers' SCIM directories in Rollcall."
  spec.authors = ['The Rollcall maintainers']
  spec.license = 'Apache-2.0'
  spec.metadata['rubygems_mfa_required'] = 'true'

  # Include the gemspec itself, so that Bundler can load the gem from an unpacked folder.
  spec.files = Dir.glob(%w[lib/**/*.rb README.md LICENSE *.gemspec], base: __dir__)
  spec.require_paths = ['lib']

  spec.required_ruby_version = '>= 3.1'
  spec.add_dependency 'activerecord', '>= 6.1'
end
