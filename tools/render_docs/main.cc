// banyan-render-docs: prints what is made of the tables of commands, settings and findings: pages
// of docs/, man pages, and the tables of the client library and the proxy.
#include <cstdio>
#include <string_view>
#include <vector>

#include "client_table.h"
#include "commands/docs.h"
#include "commands/keys/families.h"
#include "config/docs.h"
#include "dispatch/families.h"
#include "man_page.h"
#include "node/families.h"
#include "operations/codes.h"
#include "proxy_table.h"
#include "search_reference.h"

namespace {

using namespace banyan;

std::vector<commands::Family> all_families() {
  std::vector<commands::Family> families = {
      dispatch::monitor_commands(), dispatch::pubsub_commands(), dispatch::transaction_commands()};
  for (const commands::Family family : keys::data_families()) families.push_back(family);
  for (const commands::Family family : node::node_families()) families.push_back(family);
  return families;
}

std::vector<commands::Family> with_sentinel() {
  std::vector<commands::Family> families = all_families();
  families.push_back(node::sentinel_commands());
  return families;
}

std::string all_commands() {
  return commands::render_commands_md(commands::Registry(with_sentinel()));
}

std::string page_named(std::string_view name) {
  if (name == "commands") return all_commands();
  if (name == "client") return render_client_table(commands::Registry(with_sentinel()));
  if (name == "proxy") return render_proxy_table(commands::Registry(all_families()));
  if (name == "findings") return operations::render_codes_md();
  if (name == "search") return render_search_reference();
  if (name == "settings") return config::render_settings_md();
  if (name == "man-settings")
    return to_man_page(config::render_settings_md(),
                       {.name = "banyan.conf",
                        .section = '5',
                        .what = "settings of the Banyan data store",
                        .introduction = "Each line of the file is a setting and its value. The "
                                        "same settings are options of\n.BR banyan-server (1),\nand "
                                        "CONFIG SET changes them while it runs. Files of Redis "
                                        "can be used as they are."});
  if (name == "man-commands")
    return to_man_page(
        all_commands(),
        {.name = "banyan-commands",
         .section = '7',
         .what = "commands that clients send to Banyan",
         .introduction = "Square brackets mark optional arguments, | separates alternatives, angle "
                         "brackets group them, and ... marks repetition."});
  return "";
}

}  // namespace

int main(int argc, char** argv) {
  const std::string text = page_named(argc == 2 ? argv[1] : "");
  if (text.empty()) {
    std::fputs(
        "usage: banyan-render-docs "
        "commands|settings|search|findings|client|proxy|man-commands|man-settings\n",
        stderr);
    return 1;
  }
  return std::fwrite(text.data(), 1, text.size(), stdout) == text.size() ? 0 : 1;
}
