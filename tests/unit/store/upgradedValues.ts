import { protobufOf } from '../../support/generators/plantedCredentials'

/** Values in which release 2.0 missed credentials, all of which begin with `pear`, and sealed settings. */

export function model({ password = 'pear1', tokens = '4096', replicas = 1, generation = 1, isProtobuf = false }) {
  const container = {
    name: 'web',
    image: 'web:1',
    args: [`--max-num-batched-tokens=${tokens}`, '--token-bucket-capacity', '5000'],
    env: [
      { name: 'DBPWD', value: password },
      { name: 'MAX_OUTPUT_TOKENS', value: tokens },
      { name: 'DB_PASSWORD', value: '1024' },
      { name: 'SESSION_SIZE', value: '1024' },
      { name: 'openaiKey', value: 'sk-Zq7k1x001Wv5mT' },
    ],
  }
  const object = {
    metadata: { name: 'web', namespace: 'shop', uid: 'u1', generation },
    spec: { replicas, template: { spec: { containers: [container] } } },
  }
  return isProtobuf
    ? protobufOf('apps/v1', 'Deployment', 'k8s.io.api.apps.v1.Deployment', object)
    : Buffer.from(JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', ...object }))
}

export const file = (mode: string) => Buffer.from(`mode: ${mode}\ntoken_expires_in: 3600\nrootpw: pear3\n`)
export const modelKey = '/registry/deployments/shop/web'

/** `tests/fixtures/credentials/stored-by-2.0.json` has what release 2.0 stored for these, in this order. */
export const writesBefore = (isProtobuf: boolean): [key: string, value: Buffer][] => [
  [modelKey, model({ isProtobuf, password: 'pear0' })],
  [modelKey, model({ isProtobuf, generation: 2 })],
  ['/app/file', file('fast')],
  ['/limits/tokens/acme', Buffer.from('50000')],
  ['/secrets/prod/stripe', Buffer.from('pear4')],
  ['/app/DBPWD', Buffer.from('pear5')],
  ['/app/DBPWD', Buffer.from('pear6')],
]
