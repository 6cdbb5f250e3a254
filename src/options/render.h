// Renders the declaration of a program (table.h) as its help text and as its man page.
//
// Invariants   Both show every entry of the table. Every text that is returned ends with a line
//              end. The help text is wrapped at 80 columns.
// Threads      None; pure functions.
// Failure      Nothing fails.
#pragma once

#include <span>
#include <string>

#include "options/table.h"

namespace banyan::options {

// Returns "Usage: " and the forms of the program.
std::string render_usage(const Program& program);
// Returns the heading and the entries of each section, with an empty line before each section.
std::string render_table(const Table& table);
// Returns what --help prints: the usage, the description, the table and the examples.
std::string render_help(const Program& program);
// Returns what the program prints for --help or --version. Requires one of these two requests.
std::string answer(const Program& program, Request request);

// Returns a page for section 1 of the manual, from its title to the section EXAMPLES, so that
// further sections can be appended. Each of `commands` gets a section of its own.
std::string render_man_page(const Program& program, std::span<const Program> commands = {});

}  // namespace banyan::options
