# `make docs` builds this site. render.py takes the navigation from docs/README.md.
site_name: Rollcall
docs_dir: ../../docs
site_dir: ../../build/docs
strict: true
use_directory_urls: false
hooks: [render.py]
markdown_extensions: [attr_list]
theme:
  name: material
  font: false # The theme would load its fonts from Google.
  logo: assets/icon.svg
  favicon: assets/icon.svg
  features: [toc.integrate] # A second sidebar would take the room that code needs.
extra_css: [assets/site.css]
extra:
  generator: false
