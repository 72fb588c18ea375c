import { lengthOf } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { type Detector, listText, metricClue, stateClue } from '../finding'
import { sustainedMs } from '../timeline/episodes'
import { outagesOf, receivingPeers, severityOfOutage } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'

export const memberDown: Detector = {
  kind: 'member-down',
  effectOf: [
    'member-crash',
    'member-stopped',
    'restart-loop',
    'failed-start',
    'cpu-starvation',
    'defragmentation',
    'disk-full',
    'fd-exhaustion',
    'client-tls',
    'corruption',
  ],
  detect: (timeline) =>
    outagesOf(timeline)
      .filter((outage) => outage.end === 'restarted' || lengthOf(outage) >= stepMs)
      .map((outage) => {
        const { member, end } = outage
        const duration = formatDuration(lengthOf(outage))
        const receivers = end === 'restarted' ? [] : receivingPeers(timeline, member, outage)
        const isAlone = timeline
          .othersThan(member)
          .every((other) => timeline.stateAt(other, (outage.fromMs + outage.toMs) / 2) === 'down')
        return {
          ...outage,
          opens:
            timeline.members.length === 1 && lengthOf(outage) >= sustainedMs
              ? 'critical'
              : severityOfOutage(timeline, outage),
          title: receivers.length > 0 ? `${member} is unreachable for clients` : `${member} down`,
          summary:
            end === 'restarted'
              ? `${member} was down${lengthOf(outage) > 0 ? ` for ${duration}` : ''} and then restarted. Metrics do not show whether it crashed or was stopped.`
              : receivers.length > 0
                ? `${member} did not respond to etcdscope for ${duration}, but it still works with its peers.`
                : `${member} did not respond for ${duration}. Its process has ended or is paused, or its host is unreachable.`,
          nextStep:
            receivers.length > 0
              ? `Check the firewall, the server certificate and the open connections on the client port of ${member}.`
              : `Check that the host of ${member} is up and that etcd is running. Read the last lines of its log.`,
          clues: [
            lengthOf(outage) > 0 && stateClue(0.6, `${member} did not respond for ${duration}.`),
            end === 'restarted' &&
              metricClue(lengthOf(outage) > 0 ? 0.1 : 0.6, 'processStart', `A new process started on ${member}.`),
            receivers.length > 0 &&
              metricClue(-0.05, 'peerBytes', `${listText(receivers)} kept receiving Raft messages from ${member}.`),
            isAlone &&
              timeline.members.length > 1 &&
              end !== 'restarted' &&
              stateClue(-0.15, 'No other member responded either. etcdscope itself may have been cut off.'),
          ],
        }
      }),
}
