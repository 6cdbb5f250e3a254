"""Loads a file of tests so that a failed `assert a == b` says what a and b were. A rare failure
may not come again, so its first report has to be enough."""
import ast
from pathlib import Path
from types import ModuleType

LEFT, RIGHT, EXPLAIN = "_assert_left", "_assert_right", "_assert_explain"
VALUE_CHARACTERS = 1000


def shortened(value: object) -> str:
    text = repr(value)
    if len(text) <= VALUE_CHARACTERS:
        return text
    return f"{text[:VALUE_CHARACTERS]}... ({len(text)} characters)"


def explain(left: object, right: object, message: object = "the comparison is false") -> str:
    return f"{message}\nleft: {shortened(left)}\nright: {shortened(right)}"


class Explaining(ast.NodeTransformer):
    """Turns `assert a == b, m` into `assert (l := a) == (r := b), explain(l, r, m)`, so that each
    side is still evaluated once."""

    def visit_Assert(self, node: ast.Assert) -> ast.Assert:
        test = node.test
        if isinstance(test, ast.Compare) and len(test.ops) == 1:
            test.left = ast.NamedExpr(ast.Name(LEFT, ast.Store()), test.left)
            test.comparators = [ast.NamedExpr(ast.Name(RIGHT, ast.Store()), test.comparators[0])]
            values: list[ast.expr] = [ast.Name(LEFT, ast.Load()), ast.Name(RIGHT, ast.Load())]
            node.msg = ast.Call(ast.Name(EXPLAIN, ast.Load()),
                                [*values, node.msg] if node.msg else values, [])
        return node


def load(path: Path) -> ModuleType:
    tree = ast.fix_missing_locations(Explaining().visit(ast.parse(path.read_text(), path)))
    module = ModuleType(path.stem)
    vars(module).update({"__file__": str(path), EXPLAIN: explain})
    exec(compile(tree, path, "exec"), vars(module))
    return module
