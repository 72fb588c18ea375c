import { convertAlerts } from './alertTexts/convertAlerts'
import { convertMessages } from './alertTexts/convertMessages'
import { buildBlocks } from './buildBlocks'
import type { Conversion } from './conversion'
import { repairDamage } from './damage/repairDamage'
import { fillIncidentNamespaces } from './fillIncidentNamespaces'
import { fillKinds } from './fillKinds'
import { fillMarks } from './fillMarks'
import { markAuthorWords } from './markAuthorWords'
import { reduceRuleCopies } from './reduceRuleCopies'

/** The conversions of each migration that has any. Like its SQL, they must keep their effect once they are released. */
export const conversions: Readonly<Record<string, readonly Conversion[]>> = {
  '20270115000000_convert_old_rows': [reduceRuleCopies, fillKinds, fillIncidentNamespaces, markAuthorWords, fillMarks],
  // The messages come first, because they need the state of their alerts as it was.
  '20270116000001_move_earlier_texts': [convertMessages, convertAlerts],
  '20270119000001_repair_damage': [repairDamage],
  '20270121000001_build_blocks': [buildBlocks],
}
