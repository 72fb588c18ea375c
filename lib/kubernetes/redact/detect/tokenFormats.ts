import type { Span } from './field'
import { looksRandom } from './randomText'

/** Finds the tokens whose format shows what they are, under any name. */

const list = (words: string) => words.trim().split(/\s+/)
const anyOf = (words: readonly string[]) => `(?:${words.join('|').replaceAll('.', '\\.')})`

const certainPrefixes = list(`
  ghp_ gho_ ghu_ ghs_ ghr_ github_pat_ glpat- gldt- glptt- glrt- xoxa- xoxb- xoxp- xoxr- xoxs- xapp-1 sk_live_ sk_test_
  rk_live_ rk_test_ whsec_ GOCSPX- AGE-SECRET-KEY-1 dckr_pat_ dop_v1_ tskey- shpat_ shpss_ glsa_ pypi-Ag lin_api_
`)
/** Names such as `sk-learn-server` have these prefixes too, but no capitals and no long random part. */
const usualPrefixes = list('sk- sk_ hvs. hvs_ hvs- hvb.')
/** These need the long random part, because `npm_config_userAgent` has capitals. */
const weakPrefixes = list('npm_ hf_ glc_ gsk_ ntn_ SG. ya29.')

/** Every match of `formats` contains one of these. */
export const formatHints = [
  ...[certainPrefixes, usualPrefixes, weakPrefixes].flat(),
  ...['eyJ', 'AKIA', 'ASIA', 'AIza', 'hooks.slack', '.org/bot', 'Bearer ', 'Basic '],
]

/** Each alternative has one group, which ends the match and is the credential. */
const formats = new RegExp(
  [
    String.raw`(?<![\w-])(eyJ[\w-]{8,}\.[\w-]{2,}(?:\.[\w-]+)?)`,
    String.raw`\b((?:AKIA|ASIA)[A-Z\d]{12,}\b|AIza[\w-]{35}|${anyOf(certainPrefixes)}[\w-]{10,})`,
    String.raw`(?<![\w-])(${anyOf(usualPrefixes)}(?=[\w-]{0,200}?(?:[A-Z]|[a-z\d]{20}))[\w-]{10,})`,
    String.raw`(?<![\w.-])(${anyOf(weakPrefixes)}(?=[\w.-]{0,40}?[A-Za-z\d]{20})[\w.+/=-]{30,})`,
    String.raw`hooks\.slack\.com/services/([\w/]{10,})`,
    String.raw`telegram\.org/bot(\d{5,15}:[\w-]{30,})`,
    String.raw`discord\w{0,3}\.com/api/webhooks/\d{1,30}/([\w-]{10,})`,
    String.raw`\.office(?:365)?\.com/webhook(?:b2)?/([\w@/-]{10,})`,
    String.raw`\b(?:Bearer|Basic) ((?=[\w+/.-]{0,200}?(?:[\d=]|[a-z][A-Z]\w?[A-Z]))[\w+/=.~-]{12,})`,
  ].join('|'),
  'g',
)

export function tokensInText(text: string): Span[] {
  const spans: Span[] = []
  for (let match = formats.exec(text); match !== null; match = formats.exec(text))
    spans.push([formats.lastIndex - (match.findLast((group) => group !== undefined)?.length ?? 0), formats.lastIndex])
  return spans
}

/** Whether a word is a token and not a name. */
export const looksLikeToken = (word: string): boolean => looksRandom(word) || tokensInText(word)[0]?.[0] === 0
