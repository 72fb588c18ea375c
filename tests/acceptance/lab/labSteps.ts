import { containerPatch, type Ref, type Scene, type Situation } from '../situations/scene'

/** The steps that the situations on a real kubelet share. Their containers run BusyBox. */

export const image = 'lab.invalid/app:1'
const idle = 'trap exit TERM; sleep 9999999 & wait'

/** A container that runs the script, and then keeps running. It exits if a command fails. */
export const running = (script = 'true') => ({ image, command: ['sh', '-ec', `${script}\n${idle}`] })
export const serving = (port = 8080) => `mkdir -p /tmp/www; echo ok >/tmp/www/healthz; httpd -p ${port} -h /tmp/www`
/** Keeps this much memory in use, because nothing reads from the pipe. */
export const holding = (mebibytes: number | string) => `dd if=/dev/zero bs=${mebibytes}M count=1 | sleep 9999999 &`
export const podPatch = (spec: object) => ({ spec: { template: { spec } } })
export const mounting = (name: string, source: object) => ({
  pod: { volumes: [{ name, ...source }] },
  volumeMounts: [{ name, mountPath: `/${name}` }],
})

/** Creates a workload with one replica. `pod` adds to the Pod, and other fields add to its container. */
export function deploy(scene: Scene, name: string, { script, pod, plural, spec, ...container } = {}) {
  return scene.workload(name, {
    plural,
    spec,
    replicas: 1,
    pod: { terminationGracePeriodSeconds: 2, ...pod },
    container: { ...running(script), ...container },
  })
}

/** Waits until a container of the namespace has restarted this often. */
export const restarted = (scene: Scene, times = 2) => scene.podWith(`"restartCount":${times}`)

/** Expects the failure at three moments, because a container that keeps failing passes through several states. */
export async function keepsFailing(scene: Scene, subject: Ref): Promise<void> {
  await scene.harmless(...(subject.url.includes('/pods/') ? [] : [subject]))
  for (let moment = 0; moment < 3; moment++) {
    await scene.pause(10_000)
    scene.broken(subject)
  }
  await scene.pause()
}

/** A situation in which one edit of a working Deployment fails. `symptom` is a text in a Pod's status, or a wait. */
export const badEdit =
  (options: object, edit: object, symptom: string | ((scene: Scene) => Promise<unknown>) = restarted): Situation =>
  async (scene) => {
    const app = await deploy(scene, 'app', options)
    await scene.before(app)
    await scene.breakByPatch(app, 'spec' in edit ? edit : containerPatch(edit))
    await (typeof symptom === 'string' ? scene.podWith(symptom) : symptom(scene))
    await keepsFailing(scene, app)
  }

/** Waits for Events with this reason in the namespace. */
export const warned =
  (reason: string, count = 1) =>
  (scene: Scene) =>
    scene.until(scene.ref('events', `?fieldSelector=reason=${reason}`), ({ items }) => items.length >= count)

/** Waits until this many Pods of the namespace have been evicted. */
export const evicted = (count: number) => (scene: Scene) =>
  scene.until(
    scene.ref('pods', ''),
    ({ items }) => items.filter(({ status }) => status.reason === 'Evicted').length >= count,
  )
