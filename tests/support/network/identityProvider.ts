import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import Provider, { type Configuration } from 'oidc-provider'

/** A real OpenID Connect provider on loopback, which accepts any password. */
export interface IdentityProvider {
  readonly issuer: string
  readonly clientId: string
  readonly clientSecret: string
  /** The groups of each user. Tests can change them while the provider runs. */
  readonly groupsOf: Map<string, readonly string[]>
  /** Additional claims of each user. */
  readonly claimsOf: Map<string, Readonly<Record<string, unknown>>>
  /** Signs in and consents as a browser would, and returns the callback URL. */
  signIn(authorizationUrl: string, name: string): Promise<URL>
  stop(): Promise<void>
}

/** Options that model the differences between providers. */
export interface ProviderShape {
  readonly clientId?: string
  readonly clientSecret?: string
  readonly clientAuthMethods?: Configuration['clientAuthMethods']
  /** Rejects Basic credentials that contain percent-encoding. */
  readonly doesNotDecodeBasic?: boolean
  /** The claims of each scope. */
  readonly claims?: Configuration['claims']
  /** Puts the claims in the ID token. By default, only the UserInfo response has them. */
  readonly claimsInIdToken?: boolean
}

export async function startIdentityProvider(callback: string, shape: ProviderShape = {}): Promise<IdentityProvider> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const groupsOf = new Map<string, readonly string[]>()
  const claimsOf: IdentityProvider['claimsOf'] = new Map()
  const { clientId = 'etcdscope', clientSecret = 'a-secret-of-the-client' } = shape
  const { clientAuthMethods = ['client_secret_basic', 'client_secret_post'] } = shape
  const provider = new Provider(issuer, {
    clients: [
      {
        client_id: clientId,
        client_secret: clientSecret,
        redirect_uris: [callback],
        token_endpoint_auth_method: clientAuthMethods[0],
      },
    ],
    clientAuthMethods,
    conformIdTokenClaims: shape.claimsInIdToken !== true,
    pkce: { required: () => true },
    claims: shape.claims ?? {
      openid: ['sub'],
      profile: ['preferred_username', 'groups'],
      email: ['email', 'email_verified'],
    },
    findAccount: (_context, sub) => ({
      accountId: sub,
      claims: () => ({ sub, preferred_username: sub, groups: groupsOf.get(sub), ...claimsOf.get(sub) }),
    }),
    cookies: { keys: ['for-tests'] },
    ttl: { Interaction: 600, Session: 600, Grant: 600, AccessToken: 600, IdToken: 600 },
  })
  const handle = provider.callback()
  server.on('request', (request, response) => {
    const basic = Buffer.from(/^Basic (.*)/.exec(request.headers.authorization ?? '')?.[1] ?? '', 'base64')
    if (!shape.doesNotDecodeBasic || !basic.includes('%')) return void handle(request, response)
    response.writeHead(401, { 'content-type': 'application/json' }).end('{"error":"invalid_client"}')
  })

  async function signIn(authorizationUrl: string, name: string): Promise<URL> {
    const cookies = new Map<string, string>()
    const followRedirect = async (url: URL, body?: Record<string, string>): Promise<URL> => {
      const response = await fetch(url, {
        redirect: 'manual',
        headers: { cookie: [...cookies].map(([key, value]) => `${key}=${value}`).join('; ') },
        ...(body === undefined ? {} : { method: 'POST', body: new URLSearchParams(body) }),
      })
      for (const line of response.headers.getSetCookie()) {
        const [, key = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line) ?? []
        cookies.set(key, value)
      }
      const location = response.headers.get('location')
      if (location === null) throw new Error(`${url.pathname} returned ${response.status}: ${await response.text()}`)
      return new URL(location, url)
    }
    let at = await followRedirect(new URL(authorizationUrl))
    for (const prompt of ['login', 'consent']) {
      if (!at.pathname.startsWith('/interaction/')) break
      at = await followRedirect(await followRedirect(at, { prompt, login: name, password: 'any' }))
    }
    return at
  }

  return {
    issuer,
    clientId,
    clientSecret,
    groupsOf,
    claimsOf,
    signIn,
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}
