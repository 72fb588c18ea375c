/** These names are as long as those of real clusters, so that the demo shows what a screen cuts off. */

export const platformNamespace = 'platform-services-production'

export const imageOf = (name: string, tag: string): string =>
  `europe-west4-docker.registry.example.com/shop-production-4f7a2c/services/${name}:${tag}`
