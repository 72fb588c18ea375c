import { command } from '../command'

export const adminLink = command(
  {
    name: 'admin-link',
    summary: 'print a one-time link for creating an admin',
    about:
      'Use this if the link from the first start has expired or no admin can sign in. The link is valid for 1 ' +
      'hour and replaces any earlier link. The command requires write access to the database.',
    examples: [
      { line: 'etcdscope admin-link', description: 'print the link, then open it to choose a name and password' },
    ],
  },
  async (_, { terminal, env }) => {
    const { createSignInLink } = await import('../../access/signInLink')
    const { systemClock } = await import('../../core/clock')
    const { dashboardUrl } = await import('../../runtime/connect/runningInstance')
    const { readSettings } = await import('../../runtime/readSettings')
    const { openOperatorWriter, upgradeDatabase } = await import('../../store')
    const { requireExistingDatabase } = await import('../source/requireExistingDatabase')
    const { settings } = readSettings(env)
    const { databaseUrl } = settings
    requireExistingDatabase(databaseUrl)
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
    try {
      const { path } = await createSignInLink(operator, null, systemClock.nowMs())
      await terminal.write(`${await dashboardUrl(settings)}${path}\n`)
    } finally {
      await operator.close()
    }
    return 0
  },
)
