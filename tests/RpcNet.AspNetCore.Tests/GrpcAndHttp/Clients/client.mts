import createClient from "openapi-fetch";
import type { paths } from "./store.js";

declare const process: { argv: string[] };

const store = createClient<paths>({ baseUrl: process.argv[2] });
const lines = [{ sku: "tea", qty: 1 }];

const placed = await store.POST("/doors.v1.Store/Place", { body: { order: { id: "9007199254740993", lines } } });
console.log(placed.data?.id, placed.data?.lines[0].sku);

const refused = await store.POST("/doors.v1.Store/Place", { body: { order: { id: "13", lines } } });
console.log(`${refused.error?.status}`, refused.error?.error);

// @ts-expect-error: the types know that an order needs its lines.
export const incomplete = () => store.POST("/doors.v1.Store/Place", { body: { order: { id: "1" } } });
