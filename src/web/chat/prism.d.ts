// The types of the module that src/web/libraries.py builds from Prism. This file is not served.

export type Piece = string | { type: string; alias?: string | string[]; content: Piece | Piece[] };

export const prism: {
  languages: Record<string, unknown>;
  tokenize(text: string, grammar: unknown): Piece[];
};
