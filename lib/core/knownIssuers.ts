/** Whether an OpenID Connect issuer is Google, which needs special treatment. */
export const isGoogleIssuer = (issuer: string): boolean => new URL(issuer).hostname === 'accounts.google.com'

/** The UUID in this list is Microsoft's tenant for personal accounts. */
const publicIssuers = [
  /^accounts\.google\.com\//,
  /^gitlab\.com\//,
  /^login\.microsoftonline\.com\/(common|organizations|consumers|9188040d-6c67-4c5b-b112-36a304b66dad)(\/|$)/i,
]

/** Whether anyone on the internet can get an account at this issuer. */
export function isPublicIssuer(issuer: string): boolean {
  const { hostname, pathname } = new URL(issuer)
  return publicIssuers.some((pattern) => pattern.test(`${hostname}${pathname}`))
}
