/** The parts of markdown-it that tests use. The package has no types. */
declare module 'markdown-it' {
  export interface Token {
    type: string;
    content: string;
    children: Token[] | null;
  }
  export default function markdownIt(options?: { html?: boolean; linkify?: boolean }): {
    parse(source: string, env: object): Token[];
    renderInline(source: string): string;
  };
}
