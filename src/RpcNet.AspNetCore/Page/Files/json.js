// Works on the text of JSON. JSON.parse would round large numbers, drop the zeros of decimals and reorder keys that are numbers.

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

/**
 * Lays out valid JSON as JSON.stringify does.
 * @param {string} json
 * @param {boolean} isIndented Whether to write several lines.
 * @returns {string}
 */
export function formatJson(json, isIndented) {
  let depth = 0;
  let text = "";
  const newLine = () => isIndented ? `\n${"  ".repeat(depth)}` : "";
  for (const [found] of json.matchAll(token)) {
    if (found === "{" || found === "[") depth++;
    if (found === "}" || found === "]") depth--;
    if (found === "{" || found === "[" || found === ",") text += found + newLine();
    else if (found === "}" || found === "]") text += newLine() + found;
    else if (found === ":") text += isIndented ? ": " : ":";
    else text += found.startsWith('"') ? JSON.stringify(JSON.parse(found)) : found;
  }
  return text;
}

/**
 * Splits a valid JSON object into the JSON of each member.
 * @param {string} json
 * @returns {Map<string, string>}
 */
export function splitObject(json) {
  const members = new Map();
  let depth = 0;
  let name = "";
  let start = -1;
  for (const { 0: found, index } of json.matchAll(token)) {
    if (depth === 1 && (found === "," || found === "}")) {
      members.set(name, json.slice(start, index).trim());
      start = -1;
    } else if (depth === 1 && found === ":") {
      start = index + 1;
    } else if (depth === 1 && start < 0) {
      name = JSON.parse(found);
    }
    if (found === "{" || found === "[") depth++;
    if (found === "}" || found === "]") depth--;
  }
  return members;
}
