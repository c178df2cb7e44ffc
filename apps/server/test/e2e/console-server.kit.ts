// The server, with the services that the console shows.
import { serviceKind } from "@dt/service";
import { registerGroupKind } from "../../src/index.ts";
import { cartsService } from "./console-services.ts";

const carts = cartsService();
registerGroupKind(carts.name, serviceKind(carts));

await import("../robustness/ledger-server.kit.ts");
