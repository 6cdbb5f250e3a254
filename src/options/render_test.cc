#include "options/render.h"

#include <gtest/gtest.h>

namespace banyan::options {
namespace {

Program declare_copy(std::string& target) {
  return {
      .name = "copy",
      .summary = "copy things",
      .version = "copy 1",
      .forms = {"copy URL...", "copy FILE"},
      .description = "A URL is one of these:\n  a://b   the \\ only one\n.conf is the other form.",
      .table = {{.title = "Options",
                 .options = {{.more = "URL", .help = "The source's address."},
                             {.name = "--target-directory",
                              .short_name = "-t",
                              .value = "FOLDER",
                              .help = "The folder that receives the copies, which is created "
                                      "if it is missing.",
                              .set = store(target)},
                             {.name = "--bare"}}}},
      .examples = {"copy a://b"}};
}

TEST(Render, the_help_text_is_wrapped_in_two_columns) {
  EXPECT_EQ(answer(describe(declare_copy), Request::help), R"(Usage: copy URL...
       copy FILE

A URL is one of these:
  a://b   the \ only one

.conf is the other form.

Options:
  [URL...]                The source's address.
  -t, --target-directory FOLDER
                          The folder that receives the copies, which is created
                          if it is missing.
  --bare

Examples:
  copy a://b
)");
}

TEST(Render, the_version_is_one_line) {
  EXPECT_EQ(answer(describe(declare_copy), Request::version), "copy 1\n");
}

TEST(Render, the_man_page_protects_what_roff_would_interpret) {
  const std::string page = render_man_page(describe(declare_copy));
  for (const Bytes part :
       {".SH NAME\ncopy \\- copy things\n.SH SYNOPSIS\n\\fBcopy URL...\\fR\n.br\n",
        ".nf\n  a://b   the \\e only one\n.fi\n.PP\n\\&.conf is", "The source\\(aqs address.\n",
        ".TP\n\\fB\\-t, \\-\\-target\\-directory\\fI FOLDER\\fR\nThe folder",
        ".SH EXAMPLES\n.nf\ncopy a://b\n.fi\n"})
    EXPECT_TRUE(page.contains(part)) << part << " is missing from\n" << page;
}

TEST(Render, a_command_has_its_own_section_in_the_man_page) {
  Program command = describe(declare_copy);
  command.name = "copy back";
  EXPECT_TRUE(render_man_page(describe(declare_copy), {&command, 1}).contains(".SH COPY BACK\n"));
}

TEST(Render, a_described_program_refers_to_no_variables) {
  EXPECT_FALSE(describe(declare_copy).table[0].options[1].set);
}

}  // namespace
}  // namespace banyan::options
