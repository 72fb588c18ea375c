import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { at } from './project.mjs'
import { isAlive, printLine } from './runStep.mjs'

const folder = '.cache/unfinished'

/**
 * Runs a step of the build unless its output is current. A marker file exists from the start of the step until its
 * success, because a step that is killed can leave output that looks complete.
 *
 * @param {{ name: string, isCurrent: boolean, leftovers?: string[] }} step `leftovers` are the paths that the step would
 * reuse without checking them. They are deleted after an unfinished attempt.
 * @param {() => Promise<void>} run
 */
export async function repairableStep({ name, isCurrent, leftovers = [] }, run) {
  const marker = at(folder, name)
  const isUnfinished = existsSync(marker)
  if (isCurrent && !isUnfinished) return
  if (isUnfinished && !isRunningElsewhere(marker)) {
    for (const path of leftovers.filter((one) => existsSync(at(one)))) {
      printLine(`The previous build did not finish, so ${path} is deleted and created again.`)
      rmSync(at(path), { recursive: true, force: true })
    }
  }
  mkdirSync(at(folder), { recursive: true })
  writeFileSync(marker, String(process.pid))
  await run()
  rmSync(marker, { force: true })
}

/** Another command in the same clone may still be writing the files. In a container, every attempt can have one PID. */
function isRunningElsewhere(marker) {
  const pid = Number(readFileSync(marker, 'utf8'))
  return pid > 0 && pid !== process.pid && isAlive(pid)
}
