import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { z } from 'zod'

/** The saved state of the demo cluster. The next start reads it to find the data, ports and leftover processes. */
const clusterFile = z.object({
  version: z.literal(1),
  seed: z.number().int(),
  /** The token from which a simulated cluster derives its IDs. Null if the members are real. */
  simulated: z.object({ token: z.string() }).nullable().default(null),
  /** The demo process that runs the cluster. The command line shows whether another process has reused the PID. */
  owner: z.object({ pid: z.number().int(), commandLine: z.string() }).nullable(),
  members: z.array(
    z.object({
      name: z.string(),
      clientPort: z.number().int(),
      /** 0 for simulated members. */
      peerPort: z.number().int(),
      pid: z.number().int().nullable(),
    }),
  ),
})
export type ClusterFile = z.infer<typeof clusterFile>

export function clusterFilePath(folder: string): string {
  return join(folder, 'cluster.json')
}

/** Returns null if the file is missing or invalid. The demo then creates a new cluster. */
export function readClusterFile(path: string): ClusterFile | null {
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch {
    return null // The file does not exist on the first start.
  }
  try {
    return clusterFile.parse(JSON.parse(text))
  } catch {
    return null // The file is truncated or has another version.
  }
}

/** Replaces the file atomically by renaming a temporary one. */
export function writeClusterFile(path: string, content: ClusterFile): void {
  mkdirSync(dirname(path), { recursive: true })
  const temporaryPath = `${path}.${process.pid}`
  writeFileSync(temporaryPath, `${JSON.stringify(content, null, 2)}\n`)
  renameSync(temporaryPath, path)
}

export function endpointsOf(content: ClusterFile): string[] {
  return content.members.map((member) => `http://127.0.0.1:${member.clientPort}`)
}
