import { render } from "preact";
import { App } from "./app.tsx";
import "uplot/dist/uPlot.min.css";
import "./console.css";

const container = document.querySelector("#console");
if (container !== null) {
  render(<App />, container);
}
