import { execFile } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { program } from '../../support/processes/programs'
import { isGone, type Ref, type Scene, type Situation, workloadSpec } from './scene'

/** Situations in which the user `ci` breaks something with Helm. */

export const manifest = (apiVersion: string, kind: string, name: string, body: object) =>
  JSON.stringify({ apiVersion, kind, metadata: { name }, ...body })
export const deployment = (spec: object) => manifest('apps/v1', 'Deployment', 'web', { spec })
const releaseOf = (scene: Scene, revision: number) => scene.ref('secrets', `sh.helm.release.v1.shop.v${revision}`)

/** Installs or upgrades the release `shop` from a chart with these files. */
export function helm(scene: Scene, files: Record<string, string>, ...flags: string[]) {
  const { file, plane } = scene.stage.cluster
  const chart = file(scene.namespace)
  rmSync(chart, { recursive: true, force: true })
  for (const [name, content] of Object.entries({
    ...files,
    'Chart.yaml': '{apiVersion: v2, name: shop, version: 1.0.0}',
  })) {
    mkdirSync(path.dirname(path.join(chart, name)), { recursive: true })
    writeFileSync(path.join(chart, name), content)
  }
  const access = ['--kubeconfig', plane.kubeconfig, '--kube-token', 'token-of-ci', '--namespace', scene.namespace]
  const env = { HOME: file('helm') }
  return promisify(execFile)(program('helm'), ['upgrade', '--install', 'shop', chart, ...access, ...flags], { env })
}

/** Runs the upgrade. Its writes to `changed` and to Helm's release record both count as the expected root cause. */
export async function breakByUpgrade(scene: Scene, changed: Ref, upgrade: () => Promise<unknown>) {
  const { metadata } = await scene.get(changed)
  await upgrade()
  const changes = []
  for (const { key } of [changed, releaseOf(scene, 2)]) {
    const revisions = await scene.stage.writesTo(key, metadata.resourceVersion)
    changes.push(...revisions.map((revision) => ({ key, revision })))
  }
  scene.blame('ci', changes)
}

export const helmSituations: Record<string, Situation> = {
  async 'helm-autoscaling'(scene) {
    const web = scene.ref('deployments', 'web')
    await helm(scene, { 'templates/web.yaml': deployment(workloadSpec('web', { replicas: 8 })) })
    await scene.ready(web)
    await scene.before(web)
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }
    const spec = { scaleTargetRef, minReplicas: 4, maxReplicas: 10 }
    await breakByUpgrade(scene, web, () =>
      helm(scene, {
        'templates/web.yaml': deployment({ ...workloadSpec('web'), replicas: undefined }),
        'templates/autoscaler.yaml': manifest('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', { spec }),
      }),
    )
    // Without `replicas`, the Deployment drops from eight Pods to one until the autoscaler acts after 15 seconds.
    await scene.until(web, ({ status }) => status.readyReplicas < 4)
    scene.broken(web)
    await scene.harmless(web)
  },

  async 'helm-interrupted'(scene) {
    const web = scene.ref('deployments', 'web')
    const chart = (tag: string) => {
      const options = { container: { image: `registry.example/web:${tag}` }, spec: { minReadySeconds: 5 } }
      return { 'templates/web.yaml': deployment(workloadSpec('web', options)) }
    }
    await helm(scene, chart('1.4.0'))
    await scene.ready(web)
    await scene.before(web)
    scene.healthy(releaseOf(scene, 1))
    const upgrade = helm(scene, chart('1.5.0'), '--wait')
    await scene.until(web, ({ spec }) => spec.template.spec.containers[0].image.endsWith('1.5.0'))
    upgrade.child.kill('SIGKILL')
    await upgrade.catch(() => undefined)
    const pending = releaseOf(scene, 2)
    await scene.until(pending, ({ metadata }) => metadata.labels.status === 'pending-upgrade')
    const [revision] = await scene.stage.writesTo(pending.key, '0')
    scene.blame('ci', [{ key: pending.key, revision }])
    await scene.ready(web)
    await scene.harmless(web)
    // The release must be reported as broken 20 minutes from now, because only elapsed time distinguishes an abandoned
    // upgrade from a running one. Nothing changes the release in the meantime.
    scene.broken(pending, Date.now() + 20 * 60_000)
  },

  async 'helm-crd'(scene) {
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
    const definition = scene.ref('customresourcedefinitions', 'widgets.shop.example')
    const content = manifest('apiextensions.k8s.io/v1', 'CustomResourceDefinition', definition.name, {
      spec: {
        group: 'shop.example',
        scope: 'Namespaced',
        names: { plural: 'widgets', kind: 'Widget' },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    })
    const settings = { 'templates/settings.yaml': manifest('v1', 'ConfigMap', 'settings', { data: { mode: 'on' } }) }
    await helm(scene, { ...settings, 'templates/widgets.yaml': content })
    await scene.pause(3_000)
    const widgets: Ref[] = []
    for (const name of ['red', 'green', 'blue']) {
      widgets.push(await scene.create('widgets', name, { apiVersion: 'shop.example/v1', kind: 'Widget' }))
    }
    await scene.pause(5_000)
    await scene.before(widgets[0], definition)
    await breakByUpgrade(scene, definition, async () => {
      await helm(scene, { ...settings, 'crds/widgets.yaml': content })
      await scene.until(definition, isGone)
      await scene.pause()
    })
    scene.broken(widgets[0])
  },

  async 'helm-password'(scene) {
    const [web, secret] = [scene.ref('deployments', 'web'), scene.ref('secrets', 'db')]
    const env = [{ name: 'DB_PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }]
    const chart = {
      'templates/web.yaml': deployment(workloadSpec('web', { container: { env } })),
      'templates/db.yaml':
        'apiVersion: v1\nkind: Secret\nmetadata:\n  name: db\ndata:\n  password: {{ printf "example-%s" (randAlphaNum 4) | b64enc }}\n',
    }
    await helm(scene, chart)
    await scene.ready(web)
    await scene.before(web, secret)
    await breakByUpgrade(scene, secret, () => helm(scene, chart))
    await scene.harmless(secret, web)
    await scene.needNewPod(web, ['delete'])
    await scene.podWith('CrashLoopBackOff')
    await scene.after(web)
  },
}
