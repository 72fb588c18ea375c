import type { Comparison } from '../contract'

/** PromQL's operators and functions on plain numbers. The translator folds constants with them. */

export const arithmeticOperators = {
  add: (a: number, b: number) => a + b,
  subtract: (a: number, b: number) => a - b,
  multiply: (a: number, b: number) => a * b,
  divide: (a: number, b: number) => a / b,
  modulo: (a: number, b: number) => a % b,
  // For 1 ** NaN and ±1 ** ±Infinity, Go returns 1 and JavaScript returns NaN.
  power: (a: number, b: number) => (a === 1 || (a === -1 && Math.abs(b) === Number.POSITIVE_INFINITY) ? 1 : a ** b),
  atan2: Math.atan2,
}
export type ArithmeticOperator = keyof typeof arithmeticOperators

export const comparisonOperators: Readonly<Record<Comparison, (a: number, b: number) => boolean>> = {
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '==': (a, b) => a === b,
  '!=': (a, b) => a !== b,
}

/** Applies `read` to a time in Unix seconds. */
const ofDate = (read: (date: Date) => number) => (seconds: number) => read(new Date(Math.trunc(seconds) * 1000))

export const dateFunctions = {
  minute: ofDate((date) => date.getUTCMinutes()),
  hour: ofDate((date) => date.getUTCHours()),
  day_of_week: ofDate((date) => date.getUTCDay()),
  day_of_month: ofDate((date) => date.getUTCDate()),
  month: ofDate((date) => date.getUTCMonth() + 1),
  year: ofDate((date) => date.getUTCFullYear()),
}

/** Functions applied to each value of a vector. Any further arguments are scalars. A null result drops the series. */
export const valueFunctions = {
  ...dateFunctions,
  abs: Math.abs,
  ceil: Math.ceil,
  floor: Math.floor,
  exp: Math.exp,
  ln: Math.log,
  log2: Math.log2,
  log10: Math.log10,
  sqrt: Math.sqrt,
  sgn: Math.sign,
  round: (value: number, nearest = 1) => Math.floor(value * (1 / nearest) + 0.5) / (1 / nearest),
  clamp_min: (value: number, min = 0) => Math.max(value, min),
  clamp_max: (value: number, max = 0) => Math.min(value, max),
  clamp: (value: number, min = 0, max = 0) => (max < min ? null : Math.max(min, Math.min(max, value))),
}
export type ValueFunction = keyof typeof valueFunctions
