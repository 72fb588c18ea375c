import { jobTopics, onJobCommit } from '../store/commits'
import type { JobCommitMessage } from './messages'
import type { startProcess } from './supervisedChild'

type Child = ReturnType<typeof startProcess>

/** Tells a child process about the commits that give its background jobs work, for as long as it runs. */
export function forwardJobCommits(child: Child): Child {
  for (const topic of jobTopics) {
    const stopListening = onJobCommit(topic, () => child.send({ committed: topic } satisfies JobCommitMessage))
    child.events.once('exit', stopListening).once('error', stopListening)
  }
  return child
}
