export const simplifiedDiffNote =
  'The comparison is simplified because too many lines differ. Some unchanged lines may be marked as changed.'

export const incomparableNote =
  'It is unknown whether the redacted parts differ, because the fingerprint key or a redaction rule has changed in between.'
