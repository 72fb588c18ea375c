version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    versioning-strategy: increase
    groups:
      # The packages in each of these groups must be updated together.
      prisma:
        patterns: [prisma, "@prisma/*"]
      react:
        patterns: [next, react, react-dom, "@types/react", "@types/react-dom"]
      opentelemetry:
        patterns: ["@opentelemetry/*"]
      development:
        dependency-type: development
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
  - package-ecosystem: docker
    directory: /deploy
    schedule:
      interval: weekly
