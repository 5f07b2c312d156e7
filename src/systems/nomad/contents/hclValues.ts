import { valueOf, type Token } from './hclTokens';

/** Deeper than any job. */
const MAX_DEPTH = 64;
const MAX_LABELS = 4;

/** What is between a pair of brackets. */
interface Scope {
  /** The names of the blocks and attributes around it. */
  outer: string[];
  /** The type and labels of the current block, or the name of the current attribute. */
  names: string[];
  isList: boolean;
  state: 'name' | 'assigned' | 'value';
  flags: Set<string>;
}

/** A literal or a comment, and where it is. */
export interface PlacedToken {
  token: Token;
  /** Such as `job`, `web`, `env`, `PORT`. Undefined if it is nested too deeply to tell. */
  path: string[] | undefined;
  /** The attributes of its block that are not `false`, in lower case. */
  flags: ReadonlySet<string>;
}

/** Finds the values in HCL or JSON. Names and references to variables are no values. */
export function placedValues(tokens: readonly Token[]): PlacedToken[] {
  const placed: PlacedToken[] = [];
  const parents: Scope[] = [];
  let scope: Scope = { outer: [], names: [], isList: false, state: 'name', flags: new Set() };
  const path = () => [...scope.outer, ...scope.names];
  const endStatement = () => {
    if (!scope.isList) Object.assign(scope, { names: [], state: 'name' });
  };
  for (const [at, token] of tokens.entries()) {
    const { type, text } = token;
    const { flags } = scope;
    if (parents.length > MAX_DEPTH) placed.push({ token, path: undefined, flags });
    else if (type === 'comment') placed.push({ token, path: path(), flags });
    else if (type === 'space') {
      if (scope.state === 'value' && text.includes('\n')) endStatement();
    } else if (type !== 'sign') {
      const next = tokens[tokens[at + 1]?.type === 'space' ? at + 2 : at + 1];
      // HCL 1 allows several attributes in a line.
      if (next?.text === '=') endStatement();
      else if (text === 'for') Object.assign(scope, { isList: true, state: 'value' });
      if (scope.state === 'name' && type !== 'heredoc') {
        if (scope.names.length < MAX_LABELS) scope.names.push(valueOf(token).slice(0, 256));
        continue;
      }
      scope.state = 'value';
      if (text !== 'false' && text !== 'null') flags.add(scope.names.join().toLowerCase());
      if (type !== 'word' || /^-?\d/.test(text)) placed.push({ token, path: path(), flags });
    } else if ('{[('.includes(text)) {
      const isList = text !== '{';
      parents.push(scope);
      // The arguments of a function belong to the block of their attribute.
      scope = {
        outer: path(),
        names: [],
        isList,
        state: isList ? 'value' : 'name',
        flags: isList ? flags : new Set(),
      };
    } else if ('}])'.includes(text)) {
      scope = parents.pop() ?? scope;
      if (scope.state === 'name') endStatement();
      else scope.state = 'value';
    } else if (text === ',') endStatement();
    else scope.state = 'assigned';
  }
  return placed;
}
