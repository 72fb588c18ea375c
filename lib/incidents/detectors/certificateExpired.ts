import { groupBy } from '../../core/groupBy'
import { listText } from '../../core/text/listText'
import { overlaps } from '../../core/time/timeSpan'
import { type Detector, metricClue } from '../finding'
import { type Certificate, certificatesOf } from '../timeline/certificates'
import { episodesOf, joined, sustainedMs } from '../timeline/episodes'
import { always } from '../timeline/quietLimits'
import { trafficDropsOf } from './trafficDrop'

/** Reports an expired certificate that is still in use. Open connections outlive it, so nothing else may show it yet. */

const renewal = 'etcd loads a renewed certificate from its files without a restart.'

const texts = {
  server: {
    effect: 'Clients cannot open new connections. Those that are open keep working.',
    nextStep: `Renew the certificate now, and restart no client before that. ${renewal}`,
  },
  peer: {
    effect: 'Members that verify peer certificates cannot open new connections. Those that are open keep working.',
    nextStep: `Renew the certificate now. Do not restart a member before that, because a restart can cost the quorum. ${renewal}`,
  },
  authority: {
    effect: 'New connections fail with every certificate that it signed. Those that are open keep working.',
    nextStep: 'Renew the CA, and add it to the trust bundle of every member and client before you restart any of them.',
  },
}

function subjectOf(use: keyof typeof texts, owners: readonly string[]): string {
  const several = owners.length > 1
  return `The ${use === 'authority' ? '' : `${use} `}certificate${several ? 's' : ''} of ${listText(owners)} ${several ? 'have' : 'has'} expired`
}

const ownerOf = ({ member, endpoint }: Certificate) => member || endpoint

export const certificateExpired: Detector = {
  kind: 'certificate-expired',
  rivals: null,
  slowsClients: 'never',
  electionCause: null,
  explains: [{ inputs: /^certificate-days-left$/ }],
  // An expiry changes no value, so the analysis that runs once a minute finds it.
  quietWhen: { certificateExpiry: always },
  isChronic: true,
  unprobedImpact: () => 'New connections may fail.',
  detect: (timeline) =>
    [...groupBy(certificatesOf(timeline), ({ use }) => use)].flatMap(([use, certificates]) => {
      if (use === 'own') return []
      const episodes = certificates.flatMap((one) => {
        // The last certificate of a member that is down may have been replaced since.
        const isExpired = (step: number) =>
          one.expiryMsAt(step) <= timeline.timeOf(step + 1) &&
          timeline.stateAt(one.member, timeline.timeOf(step)) !== 'down'
        return episodesOf(timeline, ownerOf(one), isExpired)
      })
      return joined(episodes.filter(({ activeMs }) => activeMs >= sustainedMs)).map((span) => {
        // Members are set up one after another, so a certificate that expired much later belongs to the same fault.
        const owners = [...new Set(episodes.filter((one) => overlaps(one, span)).flatMap((one) => one.members))].sort()
        const members = owners.filter((one) => timeline.members.includes(one))
        const isTotal = use === 'authority' || (use === 'server' && members.length === timeline.members.length)
        const drop = trafficDropsOf(timeline).find((one) => overlaps(one, span))
        const title = subjectOf(use, owners)
        return {
          ...span,
          members,
          opens: isTotal ? 'critical' : 'warning',
          title,
          summary: `${title}. ${texts[use].effect}`,
          nextStep: texts[use].nextStep,
          clues: [
            metricClue(0.9, 'certificateExpiry', `${title}, as seen in a TLS handshake of etcdscope.`),
            use !== 'peer' && drop !== undefined && metricClue(0.06, drop.signal, drop.text),
          ],
        }
      })
    }),
}
