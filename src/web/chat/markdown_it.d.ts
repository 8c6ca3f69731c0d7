// The types of the module that src/web/libraries.py builds from markdown-it. This file is not served.

export interface Token {
  type: string;
  tag: string;
  // 1 opens an element, -1 closes it, and 0 is content.
  nesting: number;
  level: number;
  block: boolean;
  content: string;
  markup: string;
  info: string;
  // The first line of a block, and the line after its last.
  map: [number, number];
  children: Token[];
  meta: any;
  attrGet(name: string): string | null;
}

export const MarkdownIt: new (preset: string, options: object) => any;
