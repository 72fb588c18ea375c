import { z } from 'zod'
import type { Start } from './settings'

/** Reads the command line and the environment of etcd from a container of a Pod. */

const container = z.object({
  name: z.string(),
  command: z.array(z.string()).default([]),
  args: z.array(z.string()).default([]),
  env: z.array(z.object({ name: z.string(), value: z.string().optional() })).default([]),
  envFrom: z.array(z.unknown()).default([]),
})
export type Container = z.infer<typeof container>

export const podWithContainers = z.object({ spec: z.object({ containers: z.array(container) }) })

/** Returns undefined unless the container runs etcd directly. A script or the entry point of the image can set anything. */
export function containerStart({ command, args, env, envFrom }: Container): Omit<Start, 'version'> | undefined {
  const [program = '', ...rest] = [...command, ...args]
  if (!/(^|\/)etcd$/.test(program)) return undefined
  return {
    args: rest,
    env: envFrom.length > 0 ? undefined : Object.fromEntries(env.map((one) => [one.name, one.value])),
  }
}
