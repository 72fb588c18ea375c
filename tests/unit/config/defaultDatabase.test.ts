import { expect, it } from 'vitest'
import { defaultDatabasePath } from '@/lib/config/server/defaultDatabase'

type HostEnvironment = Parameters<typeof defaultDatabasePath>[0]

const linux: HostEnvironment = {
  cwd: '/srv/here',
  env: {},
  platform: 'linux',
  home: '/home/ada',
  isCheckout: false,
  exists: () => false,
}
const windows: HostEnvironment = { ...linux, cwd: 'D:\\here', platform: 'win32', home: 'C:\\Users\\ada' }

it.each<[string, HostEnvironment, string]>([
  ['a checkout', { ...linux, isCheckout: true }, '/srv/here/data/etcdscope.db'],
  [
    'an existing database in the working directory',
    { ...linux, exists: (path) => path === '/srv/here/data/etcdscope.db' },
    '/srv/here/data/etcdscope.db',
  ],
  ['Linux', linux, '/home/ada/.local/share/etcdscope/etcdscope.db'],
  ['XDG_DATA_HOME', { ...linux, env: { XDG_DATA_HOME: '/data/ada' } }, '/data/ada/etcdscope/etcdscope.db'],
  [
    'a relative XDG_DATA_HOME, which is ignored',
    { ...linux, env: { XDG_DATA_HOME: 'data' } },
    '/home/ada/.local/share/etcdscope/etcdscope.db',
  ],
  [
    'macOS',
    { ...linux, platform: 'darwin', home: '/Users/ada' },
    '/Users/ada/Library/Application Support/etcdscope/etcdscope.db',
  ],
  ['Windows', { ...windows, env: { LOCALAPPDATA: 'E:\\Local' } }, 'E:\\Local\\etcdscope\\etcdscope.db'],
  ['Windows without LOCALAPPDATA', windows, 'C:\\Users\\ada\\AppData\\Local\\etcdscope\\etcdscope.db'],
])('chooses a writable default database path: %s', (_name, host, path) => {
  expect(defaultDatabasePath(host)).toBe(path)
})
