import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { z } from 'zod'
import { type Environment, readText } from '../../config/environment'
import { parseYaml } from '../../config/file/configFile'
import { localPath, readTextFile } from '../../config/file/namedFile'
import { AppError } from '../../core/errors'

export interface LocalContext {
  readonly context: string
  readonly kubeconfig: string
  readonly isCurrent: boolean
}

const names = z
  .object({ 'current-context': z.string().nullish(), contexts: z.array(z.object({ name: z.string() })).nullish() })
  .nullable()

/** Lists the contexts that kubectl would offer, or those in `file`. It contacts no cluster and runs no plugin. */
export function localContexts(env: Environment, file?: string): LocalContext[] {
  const usual = readText(env, 'KUBECONFIG')?.split(delimiter) ?? [
    join(readText(env, 'HOME') ?? homedir(), '.kube/config'),
  ]
  const paths = (file === undefined ? usual.filter(Boolean) : [file]).map((path) => localPath(path, process.cwd()))
  const found = new Map<string, string>()
  let current = ''
  for (const path of paths.filter((one) => file !== undefined || existsSync(one))) {
    const { value, fault } = parseYaml(readTextFile({ subject: 'The kubeconfig setting', path }, '.'))
    const { data, success } = names.safeParse(value)
    if (fault !== null || !success) {
      throw new AppError(
        'BAD_SETTING',
        `${path} is not a valid kubeconfig${fault ? ` (${fault.at}: ${fault.reason})` : ''}.`,
      )
    }
    // As in kubectl, the first file that defines something takes precedence.
    current ||= data?.['current-context'] ?? ''
    for (const { name } of data?.contexts ?? []) if (!found.has(name)) found.set(name, path)
  }
  return [...found].map(([context, kubeconfig]) => ({ context, kubeconfig, isCurrent: context === current }))
}
