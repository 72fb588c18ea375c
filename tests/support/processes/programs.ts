import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { isExecutable } from '../../../lib/core/system/findProgram.ts'

/** Finds the external programs that tests run against. Nothing here installs or downloads anything. */

const subfolders = (folder: string, ...suffixes: string[]) =>
  (existsSync(folder) ? readdirSync(folder) : [])
    .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
    .flatMap((name) => suffixes.map((suffix) => path.join(folder, name, suffix)))

const searchPath = [
  // `.ci/install` unpacks programs here.
  ...subfolders(path.resolve(import.meta.dirname, '../../../.cache'), 'bin', 'usr/bin'),
  ...(process.env.PATH ?? '').split(path.delimiter).filter(Boolean),
  // Installers put programs in these folders without adding the folders to PATH.
  '/usr/sbin',
  ...subfolders('/usr/lib/postgresql', 'bin'),
  ...['/usr', '/opt/homebrew/opt', '/usr/local/opt']
    .flatMap((folder) => subfolders(folder, 'bin'))
    .filter((folder) => /pgsql-|postgresql/.test(folder)),
  '/Applications/Chromium.app/Contents/MacOS',
  '/Applications/Google Chrome.app/Contents/MacOS',
]

/** Returns every executable with one of these names, in order of preference. */
export function findAll(...names: string[]): string[] {
  return names.flatMap((name) => searchPath.map((folder) => path.resolve(folder, name))).filter(isExecutable)
}

/** Returns the output of a command, or null if the command fails. */
export function outputOf(file: string, ...args: string[]): string | null {
  const { status, stdout, stderr } = spawnSync(file, args, { encoding: 'utf8', timeout: 60_000 })
  return status === 0 ? stdout + stderr : null
}

const withVersion = (files: string[], supported: RegExp, args = ['--version']) =>
  files.find((file) => supported.test(outputOf(file, ...args) ?? ''))

const finders = {
  chromium: () =>
    process.env.CHROMIUM_BIN ||
    withVersion(
      // The headless shell comes first. It draws no browser window, so it needs only a fraction of the CPU.
      findAll('chromium-headless-shell', 'chromium', 'google-chrome', 'chromium-browser', 'Chromium', 'Google Chrome'),
      /Chrom\w+ \d{3}/,
    ),
  firefox: () => findAll('firefox-esr', 'firefox')[0],
  geckodriver: () => findAll('geckodriver')[0],
  WebKitWebDriver: () => findAll('WebKitWebDriver')[0],
  Xvfb: () => findAll('Xvfb')[0],
  postgres: () => withVersion(findAll('postgres'), /\) (1[5-9]|[2-9]\d)/),
  prometheus: () => findAll('prometheus')[0],
  'victoria-metrics': () => findAll('victoria-metrics')[0],
  'node-exporter': () => findAll('prometheus-node-exporter', 'node_exporter')[0],
  promtool: () => findAll('promtool')[0],
  'prometheus-alertmanager': () => findAll('prometheus-alertmanager', 'alertmanager')[0],
  'kube-apiserver': () => withVersion(findAll('kube-apiserver'), /v1\.(3[3-9]|[4-9]\d)/),
  'kube-controller-manager': () => findAll('kube-controller-manager')[0],
  'kube-scheduler': () => findAll('kube-scheduler')[0],
  kubeadm: () => findAll('kubeadm')[0],
  kubelet: () => findAll('kubelet')[0],
  // Older versions of Kustomize do not support components.
  kubectl: () => withVersion(findAll('kubectl'), /Kustomize Version: v[5-9]/, ['version', '--client']),
  patroni: () => findAll('patroni')[0],
  patronictl: () => findAll('patronictl')[0],
  helm: () => findAll('helm')[0],
  k9s: () => findAll('k9s')[0],
  actionlint: () => findAll('actionlint')[0],
  nginx: () => findAll('nginx')[0],
  haproxy: () => findAll('haproxy')[0],
  tinyproxy: () => findAll('tinyproxy')[0],
  pgbouncer: () => findAll('pgbouncer')[0],
}

export const isInstalled = (...names: (keyof typeof finders)[]) => names.every((name) => finders[name]() !== undefined)

/** Returns the path of a program. A test that calls this needs the matching tag from requirements.ts. */
export function program(name: keyof typeof finders): string {
  const file = finders[name]()
  if (file === undefined) throw new Error(`No supported version of ${name} is installed. See CONTRIBUTING.md.`)
  return file
}
