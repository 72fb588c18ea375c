import { lengthOf, widened } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { memberFailure } from '../explainedInputs'
import { type Detector, logClue, type SharedFault, stateClue } from '../finding'
import { sustainedMs } from '../timeline/episodes'
import { linesIn } from '../timeline/logLines'
import { severityOfOutage } from '../timeline/maintenance'
import { outagesOf, unreachableAfterRestart, unservedAfterStart } from '../timeline/outages'

const sharedStop: SharedFault = {
  fault: 'stopped',
  describe: (names) => ({
    title: `${names} were stopped`,
    suspectedTitle: `${names} were stopped, and possibly fail to start`,
    summary: `${names} were stopped from outside and shut down cleanly.`,
    nextStep: [
      `If this was not planned, find out what stopped ${names}: systemd, the kubelet after a failed liveness probe, or a drain.`,
      `If they should be running again, read their exit status and their standard error.`,
    ],
  }),
}

export const memberStopped: Detector = {
  kind: 'member-stopped',
  rivals: ['a restart that fails or hangs', 'Its log shows whether it tried to start.'],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure],
  quietWhen: {},
  effectOf: [
    'restart-loop',
    'failed-start',
    'corruption',
    'data-loss',
    'disk-full',
    'peer-tls',
    'cluster-mismatch',
    'restore',
  ],
  detect: (timeline) =>
    outagesOf(timeline)
      // If the member runs again but still does not respond, the outage has another cause.
      .filter((outage) => outage.isClean && unreachableAfterRestart(timeline, outage) === undefined)
      .map((whole) => {
        const outage = { ...whole, toMs: unservedAfterStart(timeline, whole, 'ready')?.fromMs ?? whole.toMs }
        const { member, stopLine, isAnnounced } = outage
        // The stop ends when the member is ready, but the text has the silence that the incident's symptom states.
        const duration = formatDuration(lengthOf(whole))
        // The stop explains the whole outage only if the member was not started long before it responded again.
        const mayFailToStart =
          lengthOf(outage) >= sustainedMs &&
          (stopLine === undefined ||
            linesIn(timeline, { ...outage, ...widened(outage, 2_000, -sustainedMs) }, 'starting').length > 0 ||
            linesIn(timeline, { ...outage, fromMs: outage.fromMs + sustainedMs }, 'fatal', 'panic', 'process-exited')
              .length > 0)
        return {
          ...outage,
          opens: severityOfOutage(timeline, outage),
          suspectedTitle: !mayFailToStart ? undefined : `${member} was stopped, and possibly fails to start`,
          title: `${member} was stopped`,
          summary: `${member} was stopped from outside and shut down cleanly.${lengthOf(outage) > 0 ? ` It did not respond for ${duration}.` : ''}`,
          nextStep: [
            `If this was not planned, find out what stopped ${member}: systemd, the kubelet after a failed liveness probe, or a drain.`,
            `If it should be running again, read its exit status and its standard error.`,
          ],
          shared: sharedStop,
          clues: [
            stateClue(
              0.4,
              lengthOf(outage) > 0 ? `${member} did not respond for ${duration}.` : `${member} restarted.`,
            ),
            logClue(0.4, stopLine),
            isAnnounced && stateClue(0.35, `${member} announced its shutdown to its clients.`),
          ],
        }
      }),
}
