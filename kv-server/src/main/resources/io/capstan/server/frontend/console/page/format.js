// Formats of numbers and times. An unknown value, null or undefined, is shown as a dash.

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];
const PERIODS = [['d', 86_400_000], ['h', 3_600_000], ['min', 60_000], ['s', 1000], ['ms', 1]];

// Creating a format costs far more than using one.
const WHOLE = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
const ROUNDED = new Intl.NumberFormat('en', {maximumSignificantDigits: 2});
const CLOCK = new Intl.DateTimeFormat('en', {timeStyle: 'medium', hourCycle: 'h23'});
const DATE = new Intl.DateTimeFormat('en', {dateStyle: 'medium', timeStyle: 'short', hourCycle: 'h23'});
const LIST = new Intl.ListFormat('en', {type: 'conjunction'});

const known = format => value => (value === null || value === undefined ? '–' : format(value));

export const count = known(value => WHOLE.format(value));

/** Formats a number with two significant digits, or all digits before the point. */
export const rate = known(value => (value < 100 ? ROUNDED : WHOLE).format(value));

/** Formats a share from 0 to 1. */
export const percent = known(share => `${WHOLE.format(share * 100)}%`);

/** Formats a size in decimal units, as kv does. */
export const bytes = known(size => {
  const unit = size < 1 ? 0 : Math.min(UNITS.length - 1, Math.floor(Math.log10(size) / 3));
  const value = size / 1000 ** unit;
  return `${value.toFixed(unit === 0 ? 0 : 1)} ${UNITS[unit]}`;
});

/** Formats a latency. */
export const micros = known(value => (value < 1e6 ? `${rate(value / 1e3)} ms` : `${rate(value / 1e6)} s`));

/** Formats milliseconds in the largest unit that fits twice, such as "90 s" or "3 h". */
export const age = known(millis => {
  const [unit, size] = PERIODS.find(([, length]) => millis >= 2 * length) ?? PERIODS.at(-1);
  return `${count(Math.floor(millis / size))} ${unit}`;
});

/** Formats milliseconds without rounding, as an option's value. */
export const period = known(millis => {
  const [unit, size] = PERIODS.find(([, length]) => millis % length === 0);
  return `${count(millis / size)} ${unit}`;
});

/** Formats milliseconds since 1970 as the time of day, or with the date if it is not today. */
export const clock = known(millis => (new Date(millis).toDateString() === new Date().toDateString() ? CLOCK : DATE).format(millis));

export const list = names => LIST.format(names);

export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;
