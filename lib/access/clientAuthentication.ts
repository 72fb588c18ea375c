import * as oidc from 'openid-client'
import type { OidcSettings } from '../config/settings'
import { isGoogleIssuer } from '../core/knownIssuers'

/** How etcdscope authenticates at the token endpoint. HTTP Basic is the default of OpenID Connect. */
export function clientAuthentication({ issuer, clientSecret, clientAuthMethod }: OidcSettings): oidc.ClientAuth {
  if (clientSecret === null) return oidc.None()
  return (server, client, body, headers) => {
    const supported = server.token_endpoint_auth_methods_supported ?? []
    const needsPost = supported.includes('client_secret_post') && !supported.includes('client_secret_basic')
    const usesPost = clientAuthMethod ? clientAuthMethod === 'client_secret_post' : needsPost || isGoogleIssuer(issuer)
    if (usesPost) return oidc.ClientSecretPost(clientSecret)(server, client, body, headers)
    // The header is built by hand, because openid-client would percent-encode "-", "." and "_" in the credentials. Some
    // providers do not decode those characters.
    const credentials = [client.client_id, clientSecret].map(encodeURIComponent).join(':')
    headers.set('authorization', `Basic ${btoa(credentials)}`)
  }
}
