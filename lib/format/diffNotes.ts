export const simplifiedDiffNote =
  'The comparison is simplified because too many lines differ. Some unchanged lines may be marked as changed.'
