import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import markdownIt from 'markdown-it';
import { parse as parseYaml } from 'yaml';
import {
  commentText,
  editorText,
  escapeMarkdown,
  htmlText,
  markdownBlock,
  markdownCode,
  messageText,
  printable,
  systemdArgument,
  systemdWord,
  yamlBlock,
  yamlText,
} from '../../../src/text/escape';
import { outsideText } from '../../support/random/outsideText';

/** Checks each function with the same few hundred texts. */
async function forAllTexts(check: (text: string) => void): Promise<void> {
  await fc.assert(fc.property(outsideText, check), { numRuns: 400 });
}

const wellFormed = (text: string) => text.replace(/\p{Surrogate}/gu, '\ufffd');
const blanks = (text: string) => text.replace(/\s/g, ' ');

describe('text from outside stays text', () => {
  it('in terminals: no control characters except line breaks and tabs', async () => {
    await forAllTexts((text) =>
      assert.doesNotMatch(printable(text), /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u),
    );
  });

  it('in what VS Code shows: no links, no icons', async () => {
    // As in VS Code 1.100: src/vs/base/common/linkedText.ts, and iconLabels.ts with the names of themables.ts.
    const link = /\[([^\]]+)\]\(((?:https?:\/\/|command:|file:)[^)\s]+)(?: (["'])(.+?)(\3))?\)/gi;
    const icon = /(\\)?\$\(([A-Za-z0-9-]+(?:~[A-Za-z]+)?)\)/g;
    assert.match('[x](command:evil)', link);
    assert.match('$(sync~spin)', icon);
    await forAllTexts((text) => {
      const shown = editorText(text);
      assert.equal(shown.search(link), -1);
      assert.equal(shown.search(icon), -1);
      assert.equal(shown.replace(/([\]$])\u200b(?=\()/g, '$1'), printable(text));
    });
  });

  const markdown = markdownIt({ linkify: true });
  const STRUCTURE = /^(inline|(paragraph|strong|table|thead|tbody|tr|th|td)_(open|close))$/;
  /** Returns the text in elements of one type. Fails on other elements, except paragraphs and tables. */
  const shownOf = (source: string, type: string): string => {
    const tokens = markdown.parse(source, {}).flatMap((one) => [one, ...(one.children ?? [])]);
    const found = tokens.filter((one) => one.type === type);
    const other = tokens.filter((one) => one.type !== type && one.type !== 'text');
    for (const one of other) assert.match(one.type, STRUCTURE, source);
    return found.map(({ content }) => content).join('');
  };

  it('in Markdown, at any position', async () => {
    await forAllTexts((text) => {
      const source = escapeMarkdown(text);
      const expected = blanks(printable(blanks(text)));
      for (const place of [`x${source}x`, `| x${source}x |\n|:--|`, `**x${source}x**`]) {
        assert.equal(blanks(shownOf(place, 'text')), `x${expected}x`, place);
      }
      // At the beginning of a line, too.
      if (text.trim() !== '') {
        const types = markdown.parse(source, {}).map(({ type }) => type);
        assert.deepEqual(types, ['paragraph_open', 'inline', 'paragraph_close'], source);
      }
      // VS Code looks for icons in the HTML, where character references are still escaped, and for addresses in the
      // source.
      assert.doesNotMatch(source, /[$@]|:\/\//);
    });
  });

  it('as code in Markdown', async () => {
    await forAllTexts((text) => {
      const line = printable(text.replace(/\s*[\n\u2028\u2029]\s*/g, ' '));
      if (line.trim() !== '')
        assert.equal(shownOf(`x ${markdownCode(text)} x`, 'code_inline'), line);
      // Markdown has no NUL.
      const lines = text.replace(/\r\n?/g, '\n').replaceAll('\0', '\ufffd');
      assert.equal(shownOf(markdownBlock(text, 'sh'), 'fence'), `${lines}\n`);
    });
  });

  it('in HTML', async () => {
    await forAllTexts((text) => {
      const read = htmlText(text).replace(/&#(\d+);/g, (_, code) =>
        String.fromCharCode(Number(code)),
      );
      assert.equal(read, text);
      assert.doesNotMatch(htmlText(text), /[<>"]|&(?!#\d+;)/);
    });
  });

  it('in YAML, on one line and as a block', async () => {
    await forAllTexts((text) => {
      assert.deepEqual(parseYaml(`a: { b: ${yamlText(text)} }\nc: 1`), {
        a: { b: wellFormed(text) },
        c: 1,
      });
      const lines = wellFormed(text.replace(/\r\n?/g, '\n').replace(/\n+$/, ''));
      assert.deepEqual(parseYaml(`a:\n  b: ${yamlBlock(text, 2)}\nc: 1`), {
        a: { b: `${lines}\n` },
        c: 1,
      });
      assert.deepEqual(parseYaml(`# ${commentText(text)}\nc: 1`), { c: 1 });
    });
  });

  it('in a unit file of systemd', async () => {
    await forAllTexts((text) => {
      const whole = wellFormed(text).replaceAll('\0', '');
      assert.deepEqual(unitWords(`${systemdWord(text)} next`), [whole, 'next']);
      const [argument = ''] = unitWords(systemdArgument(text));
      assert.equal(argument.replaceAll('$$', '$'), whole);
      assert.doesNotMatch(argument.replaceAll('$$', ''), /\$/);
    });
  });

  it('in environment variables and JSON, however long it is', async () => {
    await forAllTexts((text) =>
      assert.equal(messageText(text), wellFormed(text.replaceAll('\0', ''))),
    );
    const cut = messageText(`${'a'.repeat(29_999)}🗄️${'b'.repeat(200_000)}`);
    assert.equal(cut, `${'a'.repeat(29_999)}…`);
  });
});

/**
 * Splits a setting into words, as systemd's `extract_first_word` and `cunescape_one` do, and then expands specifiers.
 */
function unitWords(line: string): string[] {
  // read_line() ends a line at any of these.
  assert.doesNotMatch(line, /[\n\r\0]/);
  const words: string[] = [];
  const word = /\s*(?:"((?:[^"\\]|\\.)*)"|([^\s"'\\]+))(?=\s|$)/gy;
  let end = 0;
  for (const [all, quoted, plain] of line.matchAll(word)) {
    end += all.length;
    const text = (quoted ?? plain ?? '').replace(/\\(u[0-9a-f]{4}|["\\])/g, (_, one: string) =>
      one.length === 1 ? one : String.fromCharCode(parseInt(one.slice(1), 16)),
    );
    assert.doesNotMatch(text.replaceAll('%%', ''), /%/);
    words.push(text.replaceAll('%%', '%'));
  }
  assert.equal(end, line.length, line);
  return words;
}
