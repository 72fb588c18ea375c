import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { at } from './project.mjs'
import { isAlive, printLine, StepError } from './runStep.mjs'

const folder = '.cache/unfinished'

/**
 * Runs a step of the build unless its output is current. A marker file exists from the start of the step until it
 * ends by itself, because a step that is killed can leave output that looks complete.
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
  const finish = () => rmSync(marker, { force: true })
  await run().then(finish, (error) => {
    // npm undoes an installation that fails, and without a network the packages could not be installed again.
    if (!(error instanceof StepError && error.wasCutShort)) finish()
    throw error
  })
}

/** Another command in the same clone may still be writing the files. In a container, every attempt can have one PID. */
function isRunningElsewhere(marker) {
  const pid = Number(readFileSync(marker, 'utf8'))
  return pid > 0 && pid !== process.pid && isAlive(pid)
}
