import { expect, it } from 'vitest'
import { windowsCommand } from '@/lib/apiserver/windowsCommand'

const files = ['c:\\my tools\\aws', 'c:\\my tools\\aws.cmd', 'c:\\bin\\aws.exe', 'c:\\bin\\tsh.exe', 'local.cmd']
const find = (command: string, ...args: string[]) =>
  windowsCommand({ command, args }, { PATH: '.;"C:\\My Tools";C:\\bin', PATHEXT: '.exe;.cmd' }, (path) =>
    files.includes(path.toLowerCase()),
  )

it.each(['aws', 'aws.cmd', 'C:\\My Tools\\aws'])('starts the script %s through cmd.exe', (command) => {
  expect(find(command, 'eks', 'a&b', '', 'say "hi"', 'C:\\a b\\')).toEqual({
    command: 'cmd.exe',
    args: ['/d', '/s', '/c', String.raw`""C:\My Tools\aws.cmd" eks "a&b" "" "say ""hi""" "C:\a b\\""`],
    isVerbatim: true,
  })
})

it('starts a program directly', () => {
  expect(find('tsh', 'a&b')).toEqual({ command: 'C:\\bin\\tsh.exe', args: ['a&b'] })
})

it('takes no script from the working directory', () => {
  expect(find('local')).toEqual({ command: 'local', args: [] })
})
