/** The `rule` of an alert, for a viewer of some namespaces who may not see that rule. */
export const hiddenRuleName = 'Hidden rule'
