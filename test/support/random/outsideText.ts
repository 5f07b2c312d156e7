import * as fc from 'fast-check';

/** Strings that programs interpret as markup or commands, and characters that often break them. */
const PIECES = [
  ...['[x](command:evil)', '[a](https://b "c")', '](', '$(bug)', '\\$(sync~spin)', '${HOME}', '$$'],
  ...['%h', '%%', '&amp;', '&lt;b&gt;', '&#42;', '<b>', '<!--', '-->', 'http://a.b/c', 'www.a.b'],
  ...['a@b.c', '*fish*', '__b__', '`', '``', '```', '~~~', '|', '\\', '\\n', "'", '"', '# ', '- '],
  ...['1. ', '> ', '===', '---', ': ', ' #', '{{ $labels.x }}', '!tag', '&anchor', ';', '=', ' '],
  ...['    ', '\n', '\n\n', '\r', '\t', '\f', '\v', '\x1b[31m', '\x7f', '\x85', '\u2028', '\ufeff'],
  ...['\u202e', '\ud800', '\udfff', '🗄️', 'ß', 'null', '~', '0x1'],
];

/** Generates unusual names and messages. */
export const outsideText = fc
  .array(fc.oneof(fc.constantFrom(...PIECES), fc.string({ unit: 'binary', maxLength: 3 })), {
    maxLength: 8,
  })
  .map((pieces) => pieces.join(''));
