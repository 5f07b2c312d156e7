/** A number and the word after it. A longer word would not fit a narrow page. */
const COUNT = /(?<![^\s(])(\d[\d,.]{0,14} \p{L}{1,24})(?!\p{L})/u;

/** Keeps each count on the line of its noun. A no-break space would also be copied, and break a command. */
export function withUnbrokenCounts(text: string) {
  return text
    .split(COUNT)
    .map((part, at) => (at % 2 === 0 ? part : <span class="unbroken">{part}</span>));
}
