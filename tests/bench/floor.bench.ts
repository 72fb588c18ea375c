/** Measures what receiving a watch costs in Node.js, beside etcdctl and etcdscope. All of them follow the same etcd. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { median } from '../../lib/core/median'
import { until } from '../support/until'
import { bundleProgram, discardProgram } from './benchProcess'
import { roundSeconds, startLoad } from './compare/kubernetesWrites'
import { thisCheckout, withCleanup } from './compare/versions'

const [warmUpRounds, rounds] = [1, 3]

await withCleanup(async (defer) => {
  const program = await bundleProgram('bareReceiver')
  defer(() => discardProgram('bareReceiver'))
  const { endpoint, round } = await startLoad([thisCheckout], defer)
  const receivers = [0, 50].map((pauseMs) => fork(program, [endpoint, String(pauseMs)], { execArgv: [] }))
  defer(() => receivers.map((one) => one.kill()))
  const results = []
  for (let at = 0; at < warmUpRounds + rounds; at++)
    results.push(
      await round(
        roundSeconds,
        receivers.map(({ pid }) => pid),
      ),
    )
  for (const one of receivers)
    await until('the last event', async () => one.send('') && (await once(one, 'message'))[0] >= results.at(-1).head)

  console.log(`CPU at 150 Kubernetes writes per second, on Node.js ${process.versions.node}`)
  const measured = results.slice(warmUpRounds).map(({ watchCpu, othersCpu, cpu }) => [watchCpu, ...othersCpu, ...cpu])
  for (const [at, name] of ['etcdctl watch', 'bare receiver', 'bare receiver, every 50 ms', 'etcdscope'].entries()) {
    const share = (100 * median(measured.map((cpu) => cpu[at]))) / roundSeconds
    const ratio = median(measured.map((cpu) => cpu[at] / cpu[0]))
    console.log(`  ${name}: ${share.toFixed(1)} % of a core, ${ratio.toFixed(2)}× etcdctl`)
  }
})
