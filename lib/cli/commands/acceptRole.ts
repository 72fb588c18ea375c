import { chosenCluster, clusterOption } from '../chosenCluster'
import { sourceCommand } from '../queryCommand'
import { visibleText } from '../terminal/visibleText'

export const acceptRole = sourceCommand(
  {
    name: 'accept-role',
    summary: 'accept that recorded resources have become forbidden',
    about:
      'Use this after you have narrowed the Kubernetes role of etcdscope. It ends the alert about the resources that ' +
      'are forbidden now, and keeps their history. It needs write access to the database, or the token of an admin.',
    options: clusterOption,
    examples: [{ line: 'etcdscope accept-role --cluster prod', description: 'accept the current role in prod' }],
  },
  async ({ cluster }, { source, terminal }) => {
    const { name } = await chosenCluster(source, cluster)
    const { notes } = await source.acceptRole(name)
    for (const note of notes) await terminal.write(`${visibleText(note)}\n`)
  },
)
