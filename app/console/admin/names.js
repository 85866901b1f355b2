// The name of a directory, as staff type it.

export const NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;

/** The attributes of a field that takes the name of an existing directory. */
export const DIRECTORY_FIELD = {
  name: 'directory',
  autocapitalize: 'none',
  'data-rule':
    'Enter the short name of an existing directory, such as acme. The list of directories shows it.',
};
