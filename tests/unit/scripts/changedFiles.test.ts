// @module-tag slow

import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { changedFiles } from '@/scripts/changedFiles.mjs'
import { temporaryFolder } from '../store/testDatabase'

function repository() {
  const folder = temporaryFolder()
  const env = { PATH: process.env.PATH, HOME: folder, GIT_CONFIG_NOSYSTEM: '1' }
  const identity = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com']
  const git = (...args: string[]) => execFileSync('git', [...identity, ...args], { cwd: folder, env, stdio: 'pipe' })
  const write = (name: string, text = name) => writeFileSync(join(folder, name), text)
  const commit = (name: string, text = name) => {
    write(name, text)
    git('add', name)
    git('commit', '--message', name)
  }
  git('init', '--initial-branch=main')
  commit('.gitignore', 'ignored')
  commit('old')
  return { git, write, commit, changed: (base?: string) => changedFiles(base, folder).sort() }
}

it('lists the commits of a branch, both names of a moved file and new files, but no later commit of main', () => {
  const { git, write, commit, changed } = repository()
  git('branch', 'work')
  commit('later')
  git('checkout', 'work')
  commit('committed')
  git('mv', 'old', 'moved')
  write('new é')
  write('ignored')
  expect(changed()).toEqual(['committed', 'moved', 'new é', 'old'])
  expect(changed('HEAD')).toEqual(['moved', 'new é', 'old'])
})

it('counts the commits on main that are not pushed', () => {
  const { git, commit, changed } = repository()
  expect(changed()).toEqual([])
  git('update-ref', 'refs/remotes/origin/main', 'HEAD')
  commit('unpushed')
  expect(changed()).toEqual(['unpushed'])
})

it('rejects an unknown base instead of finding no change', () => {
  expect(() => repository().changed('typo')).toThrow('git cannot compare this checkout with typo.')
})
