// The names that chatters know from Discord, Slack and GitHub, where they differ from Unicode's.
// Each emoji is followed by its names. They take precedence over Unicode's names.

export const SHORT_NAMES = `
👍 +1 thumbsup thumbup 👎 -1 thumbsdown thumbdown ❤️ heart 😂 joy 🤣 rofl 😀 grinning 😃 smiley
😄 smile 😁 grin 😆 laughing satisfied 😅 sweat_smile 🙂 slight_smile 🙃 upside_down 😉 wink 😊 blush
😇 innocent 🥰 smiling_face_with_three_hearts smiling_face_with_3_hearts 😍 heart_eyes
😘 kissing_heart ☺️ relaxed 😋 yum 😛 stuck_out_tongue 😜 stuck_out_tongue_winking_eye
😝 stuck_out_tongue_closed_eyes 🤗 hugs hugging hugging_face 🤭 hand_over_mouth 🤨 raised_eyebrow
😶 no_mouth 😏 smirk 🙄 roll_eyes rolling_eyes 😷 mask 🤮 vomiting_face 🥳 party 😎 sunglasses
🧐 monocle_face 🙁 slight_frown 😮 open_mouth 😰 cold_sweat 😢 cry 😭 sob 😱 scream 😣 persevere
😓 sweat 😤 triumph 😡 rage pout 🤬 cursing_face 😈 smiling_imp 👿 imp 💩 poop hankey 🤠 cowboy
😵 dizzy_face 🥲 smiling_face_with_tear 🫡 salute 🙈 see_no_evil 🙉 hear_no_evil 🙊 speak_no_evil
😻 heart_eyes_cat 😹 joy_cat 😺 smiley_cat 💋 kiss 💘 cupid 💝 gift_heart 💗 heartpulse 💓 heartbeat
💯 100 💢 anger 💥 boom 💦 sweat_drops 💨 dash 👋 wave ✋ hand 🖖 vulcan ✌️ v 🤞 fingers_crossed
🤘 metal 🤙 call_me 👈 point_left 👉 point_right ☝️ point_up 👆 point_up_2 👇 point_down ✊ fist
👊 punch facepunch 👏 clap 🙌 raised_hands 🙏 pray 💅 nail_care 💪 muscle 👄 lips 🙇 bow
🤦 facepalm face_palm 🤷 shrug 🙋 raising_hand 🎅 santa 🏃 runner running 💃 dancer 🐶 dog 🐱 cat
🐭 mouse 🐰 rabbit 🐷 pig 🐮 cow 🐯 tiger 🐴 horse 🐼 panda_face 🦊 fox_face 🐸 frog 🐝 bee 🐾 feet
🍎 apple 🍕 pizza 🍔 burger 🍟 fries 🌭 hotdog 🍩 donut 🍰 cake 🎂 birthday ☕ coffee 🍵 tea 🍺 beer
🍻 beers 🍾 champagne 🍷 wine 🍸 cocktail 🍜 ramen 🧀 cheese 🌽 corn 🌍 earth_africa
🌎 earth_americas 🌏 earth_asia 🚗 car ⛵ boat 🚲 bike 🚨 rotating_light ☀️ sunny ⭐ star 🌟 star2
⚡ zap 🌊 ocean 🔥 flame 🎃 jack_o_lantern 🎉 tada 🎁 gift 🏅 medal 🥇 first_place 🥈 second_place
🥉 third_place ⚽ soccer 🏈 football 🎯 dart 🎨 art 💎 gem 🔇 mute 📣 mega 🎶 notes 🎧 headphones
💻 computer 📺 tv 💡 bulb 📖 book 💰 moneybag 💵 dollar 📈 chart_with_upwards_trend 🔒 lock 🔓 unlock
🔍 mag 🗿 moyai 🚫 no_entry_sign ⬆️ arrow_up ⬇️ arrow_down ⬅️ arrow_left ➡️ arrow_right
❓ question ❗ exclamation ‼️ bangbang ⁉️ interrobang ✅ white_check_mark ✔️ heavy_check_mark check
❌ x ⭕ o 🆗 ok 🆒 cool 🆕 new 🆘 sos ♥️ hearts 🏁 checkered_flag 🚩 triangular_flag_on_post
`;
