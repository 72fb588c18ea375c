import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { visibleText } from '@/lib/cli/terminal/visibleText'
import { commaList, operands, option, requiredVariable, sh } from '@/lib/format/shellQuote'
import { isPosix } from '../../support/isPosix'

const argumentsOf = (shell: string, words: string, env = {}) =>
  execFileSync(shell, ['-c', `printf '%s\\0' ${words}`], { encoding: 'utf8', env: { ...process.env, ...env } })
    .split('\0')
    .slice(0, -1)

const names = ['', "it's", 'a b; c', '$(echo x)', '`echo x`', '~*', 'a\nb.db', '-c\x1b[31m%s\\n\t!', "\u202e'é\r", '#']

it.runIf(isPosix).each(['sh', 'bash'])(
  'passes every value to %s as it is, in a command that a terminal shows unchanged',
  (shell) => {
    const { text } = sh`${names} --name=${names[7]}`
    expect(visibleText(text)).toBe(text)
    expect(argumentsOf(shell, text)).toEqual([...names, `--name=${names[7]}`])
  },
)

it.runIf(isPosix)('keeps the line breaks at the end of a value', () => {
  expect(argumentsOf('bash', sh`${'a\n\n'}`.text)).toEqual(['a\n\n'])
})

it.runIf(isPosix)('joins values and variables, and fails while a variable is unset', () => {
  const { text } = sh`${commaList(['a b', requiredVariable('URL_OF_1.2:3')])} ${[]} end`
  expect(argumentsOf('sh', text, { URL_OF_1_2_3: 'c d' })).toEqual(['a b,c d', 'end'])
  expect(() => execFileSync('sh', ['-c', `true ${text}`], { stdio: 'pipe' })).toThrow('URL_OF_1_2_3')
})

it('keeps a value that begins with a dash from becoming a flag', () => {
  expect(sh`${option('--damaged', '-x')} ${operands('-y')}`.text).toBe('--damaged=-x -- -y')
})
