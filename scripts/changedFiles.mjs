import { spawnSync } from 'node:child_process'
import { projectDir } from './project.mjs'
import { ScriptError } from './runStep.mjs'

/**
 * Lists the files that differ from the commit where HEAD left `base`, including uncommitted and untracked ones.
 * The default base is `main`. On `main` itself, it is `origin/main`, so that commits count until they are pushed.
 *
 * @param {string | undefined} base
 */
export function changedFiles(base, cwd = projectDir) {
  const git = (...args) => {
    const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8' })
    return status === 0 ? stdout.trim() : null
  }
  const defaults = [...(git('branch', '--show-current') === 'main' ? [] : ['main']), 'origin/main', 'HEAD']
  const fork = (base === undefined ? defaults : [base])
    .map((name) => git('merge-base', '--end-of-options', name, 'HEAD'))
    .find((commit) => commit !== null)
  if (fork === undefined) {
    throw new ScriptError(`git cannot compare this checkout with ${base ?? 'HEAD'}. Name a branch or a commit.`)
  }
  // Without rename detection, a moved file is also listed under its old name.
  const lists = [git('diff', '--name-only', '--no-renames', '-z', fork), git('ls-files', '-oz', '--exclude-standard')]
  if (lists.includes(null)) throw new ScriptError('git cannot list the changed files. Check "git status".')
  return lists.flatMap((list) => list.split('\0')).filter((file) => file !== '')
}
