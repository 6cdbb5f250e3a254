// The table in which a program declares its command line. Each option is declared once: the same
// entry drives the parser (parse.h), the help text and the man page (render.h).
//
//   options::Program declare(CommandLine& told) {
//     return {.name = "banyan-backup",
//             .summary = "copy snapshots to another place",
//             .version = options::version_of("backup"),
//             .forms = {"banyan-backup URL [OPTION...]"},
//             .description = "Takes a snapshot of a server and ...",
//             .table = {{.title = "Options",
//                        .options = {{.name = "--keep",
//                                     .value = "N",
//                                     .help = "The number of snapshots to keep.",
//                                     .set = options::store_number(told.keep, 1, 1000)}}},
//                       options::general_options(told.request)}};
//   }
//
// Vocabulary   A *word* is one argument of a command line. An *operand* is a word that is neither
//              the name of an option nor one of its values. A *setter* stores what was given.
//              *Prose* is text in which each line is a paragraph, to be wrapped by the renderer;
//              lines that begin with a space are shown as they are.
// Invariants   A table refers to its texts and to the variables that its setters write; both must
//              outlive it. describe() returns a table without setters, which can be kept.
// Threads      None; values.
// Failure      A setter returns an error whose text tells the user what is wrong.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::options {

using Words = std::span<const std::string>;

// One occurrence of an option on a command line.
struct Given {
  Bytes name;    // as the user wrote it; empty for an operand
  Words values;  // for an operand, the first value is the operand itself

  // Requires that the option has a value.
  const std::string& value() const;
  // Returns the error "NAME VALUE: reason".
  std::unexpected<Error> refuse(Bytes reason) const;
  // Returns the value as a number, or an error if it is not a number within the bounds.
  Result<std::int64_t> number(std::int64_t least, std::int64_t most) const;
};

using Setter = std::function<Result<>(const Given&)>;

struct Option {
  // "--workers", or a command such as "doctor". The entry without a name receives the operands.
  Bytes name = {};
  Bytes short_name = {};  // "-w"
  // The names of the required values, separated by spaces. The option takes that many words,
  // even if they begin with a dash.
  Bytes value = {};
  // The name of any further values. The option takes words until one begins with a dash.
  Bytes more = {};
  Bytes help = {};  // prose
  Setter set = {};
  Bytes needs = "a value";  // completes the error "NAME needs ..."
  // All remaining words are its values, and are not read as options.
  bool takes_rest = false;
  // The value is a password, so that errors must not repeat the words after the name.
  bool is_secret = false;
  // For the entry of the operands: an unknown word that begins with one dash is an operand too.
  bool allows_dash = false;

  bool is_named(Bytes word) const { return !word.empty() && (word == name || word == short_name); }
};

// Options that are shown under one heading.
struct Section {
  Bytes title;
  std::vector<Option> options;
};

using Table = std::vector<Section>;

struct Program {
  Bytes name;                      // "banyan-proxy"
  Bytes alias = {};                // another name under which it is installed
  Bytes summary;                   // a phrase for the NAME section of the man page
  std::string version = {};        // the line that --version prints
  std::vector<std::string> forms;  // the synopsis, one way to call the program in each line
  Bytes description;               // prose
  Table table;
  std::vector<Bytes> examples = {};
};

// Setters for the common cases.
Setter store(std::string& variable);
Setter append(std::vector<std::string>& variable);  // all values of each occurrence
template <class T>
Setter assign(T& variable, T constant) {
  return [&variable, constant](const Given&) -> Result<> {
    variable = constant;
    return {};
  };
}
template <class T>
Setter store_number(T& variable, std::int64_t least, std::int64_t most) {
  return [&variable, least, most](const Given& given) -> Result<> {
    TRY(const std::int64_t number, given.number(least, most));
    variable = static_cast<T>(number);
    return {};
  };
}

// What the user wants from a program. render.h has the answers to the last two.
enum class Request : std::uint8_t { run, help, version };

// -h and --help, -v and --version. The words after them are ignored.
Option help_option(Setter set);
Option version_option(Setter set);
// Both of these options.
Section general_options(Request& request);
// Returns a line such as "Banyan proxy v=1.0.0".
std::string version_of(Bytes short_program_name);

// Returns the declaration of a program for rendering only: its entries have no setters.
Program without_setters(Program program);
template <class Variables>
Program describe(Program (*declare)(Variables&)) {
  Variables unused;
  return without_setters(declare(unused));
}

}  // namespace banyan::options
