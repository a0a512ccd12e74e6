//! A dashboard for Grafana: a row of answers, followed by rows of graphs.

mod answers;
mod graphs;

use serde_json::{Value as Json, json};

use super::{EVERY, Subject};

/// The number of grid columns in a dashboard.
const WIDTH: usize = 24;

/// A panel.
struct Panel {
    title: &'static str,
    /// Its type in Grafana.
    kind: &'static str,
    /// Its unit and other defaults for all fields.
    defaults: Json,
    /// Its expressions, with their legends.
    queries: Vec<(String, String)>,
}

/// Renders the dashboard, as Grafana imports it.
pub fn dashboard(subject: &Subject<'_>) -> String {
    let mut grid = Grid::default();
    grid.add_line(&answers::panels(subject), 4);
    for (title, panels) in graphs::rows(subject) {
        grid.add(json!({"type": "row", "title": title, "collapsed": false}), [0, WIDTH, 1]);
        grid.top += 1;
        grid.add_line(&panels, 8);
    }
    let dashboard = json!({
        "title": format!("Vaultyard {}", subject.title),
        "tags": ["vaultyard"],
        "schemaVersion": 39,
        "editable": true,
        "refresh": EVERY,
        "time": {"from": "now-3h", "to": "now"},
        "templating": {"list": [{
            "name": "source", "label": "Prometheus", "type": "datasource", "query": "prometheus",
        }]},
        "panels": grid.panels,
    });
    format!("{dashboard:#}\n")
}

/// The panels that have been placed.
#[derive(Default)]
struct Grid {
    panels: Vec<Json>,
    /// The first free line.
    top: usize,
}

impl Grid {
    /// Places panels side by side, across the whole width.
    fn add_line(&mut self, panels: &[Panel], height: usize) {
        let edge = |index: usize| index * WIDTH / panels.len();
        for (index, panel) in panels.iter().enumerate() {
            self.add(panel.to_json(), [edge(index), edge(index + 1) - edge(index), height]);
        }
        self.top += height;
    }

    fn add(&mut self, mut panel: Json, [left, width, height]: [usize; 3]) {
        panel["id"] = json!(self.panels.len() + 1);
        panel["gridPos"] = json!({"x": left, "y": self.top, "w": width, "h": height});
        self.panels.push(panel);
    }
}

impl Panel {
    fn to_json(&self) -> Json {
        // A range query would show the last known value after a series has disappeared.
        let instant = self.kind == "stat";
        let target = |(letter, (expression, legend)): (char, &(String, String))| json!({"refId": letter, "expr": expression, "legendFormat": legend, "instant": instant});
        json!({
            "type": self.kind,
            "title": self.title,
            "datasource": {"type": "prometheus", "uid": "${source}"},
            "fieldConfig": {"defaults": self.defaults, "overrides": []},
            "targets": Vec::from_iter(('A'..='Z').zip(&self.queries).map(target)),
        })
    }
}
