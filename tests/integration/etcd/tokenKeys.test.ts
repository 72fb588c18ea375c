// @module-tag etcd

import { generateKeyPairSync } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { connectMember } from '@/lib/etcd/connection/memberConnection'
import { startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'

it('stops being rejected by members that sign tokens with different keys', async () => {
  const etcd = await startEtcd({ version: '3.5', members: 3, auth: { password: 'secret' } })
  onTestFinished(() => etcd.stop())
  for (const member of etcd.members) {
    const file = path.join(etcd.folder, `${member.name}.key`)
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    writeFileSync(file, privateKey.export({ type: 'sec1', format: 'pem' }))
    await member.stop()
    await member.start([`--auth-token=jwt,priv-key=${file},sign-method=ES256`])
  }
  const settings = clusterSettings(etcd.endpoints, { auth: { user: 'root', password: 'secret' } })
  const connections = etcd.endpoints.map((endpoint) => connectMember(endpoint, settings))
  onTestFinished(() => connections.forEach((one) => void one.close()))
  const readRounds = async () => {
    for (let round = 0; round < 4; round++)
      for (const one of connections) await one.range({ key: Buffer.from('a'), rangeEnd: Buffer.alloc(0) })
    const pages = await Promise.all(etcd.endpoints.map(async (url) => (await fetch(`${url}/metrics`)).text()))
    return pages.map((text) => Number(/grpc_code="Unauthenticated",grpc_method="Range".* (\d+)/.exec(text)?.[1]))
  }
  const rejections = await readRounds()
  expect(Math.max(...rejections)).toBeGreaterThan(0)
  expect(await readRounds()).toEqual(rejections)
})
