# Run deploy/site/build, not mkdocs. hooks.py adds the pages and the navigation.
site_name: Capstan
site_description: A distributed key-value store with tunable consistency
docs_dir: static
use_directory_urls: false # The pages can also be opened as files, although search needs a server.
strict: true
hooks: [hooks.py]

validation:
  nav:
    not_found: warn
  links:
    not_found: warn
    anchors: warn
    absolute_links: warn
    unrecognized_links: warn

theme:
  name: material
  custom_dir: templates
  font: false # Web fonts would come from another host.
  favicon: assets/favicon.svg
  icon:
    logo: material/anchor
  features:
    - content.code.copy
    - navigation.footer
    - navigation.prune
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: indigo
      toggle: { icon: material/weather-night, name: Switch to the dark theme }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: indigo
      toggle: { icon: material/weather-sunny, name: Switch to the light theme }

extra_css: [assets/capstan.css]

markdown_extensions:
  - toc:
      permalink: true
      toc_depth: 3

plugins:
  - search:
      # Splits code such as rows.put(key) into words, but not error codes such as NOT_LEADER.
      # A metric is found with or without its prefix.
      separator: '[\s\-,:;!=\[\]()"/`]+|\.(?!\d)|&[lg]t;|capstan_'
      fields:
        # With the default of 1,000, any heading outranks any text, despite the boosts in hooks.py.
        title: { boost: 30.0 }
