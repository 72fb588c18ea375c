import { expect, it } from 'vitest'
import { forMessage } from '@/lib/kubernetes/redact/forMessage'

const tokens = [`ghp_${'madeUp'.repeat(6)}`, 'Zq8Lm3Xw9Rt2Vb7Nc4Ks1Hd6']

it.each(tokens.flatMap((token) => [token, `auth:${token}`, `registry.example/${token}:1`]))(
  'does not take %s for an image',
  (text) => {
    for (const kind of ['image', 'words'])
      for (const token of tokens) expect(forMessage(kind, text)).not.toContain(token)
  },
)

it.each([
  'registry.example:5000/shop/web:1.2.3',
  `web:main-${'3f9a2bc1'.repeat(5)}`,
  `web@sha256:${'3f9a2bc1'.repeat(8)}`,
  'web:0f8fad5b-d9cb-469f-a165-70867728950e',
  '123456789012.dkr.ecr.eu-west-1.amazonaws.com/web:20270102T101500Z',
])('shows the image %s', (image) => {
  expect(forMessage('image', image)).toBe(image)
})

it.each(['xK9mQ2vL7p', 'client-7Hq2Zr9XwB4t'])('hides the short token in the name %s', (name) => {
  expect(forMessage('name', name, 'data')).toBe('…')
})

it.each(['oauth2ProxyV2', 'e2eK8sTests', 'ipv6DualStack', 'S3_BUCKET_V2', 'web-5d8f7c9b6d', 'x509v3CaCrt'])(
  'shows the name %s',
  (name) => {
    expect(forMessage('name', name, 'data')).toBe(name)
  },
)
