#include "nodes/api/groups/headings.h"

#include <ctype.h>
#include <string.h>

#define WORD_SIZE 48

static const char *const words[HEADINGS] = {
    [HEADING_USERS] = " username usernames login loginname account accountname handle"
                      " benutzername nutzername anmeldename konto nombredeusuario identifiant"
                      " nomdutilisateur nomd’utilisateur nomedeusuário ユーザー名"
                      " اسمالمستخدم ",
    [HEADING_MAYBE] = " name names nickname userid email emails emailaddress mail namen"
                      " emailadresse nombre correo correoelectrónico nom courriel adresseemail"
                      " nome 名前 メール メールアドレス"
                      " الاسم البريدالإلكتروني ",
    [HEADING_ROLE] = " user users member members student students pupil pupils guest guests"
                     " participant participants benutzer mitglied schüler teilnehmer usuario"
                     " alumno estudiante utilisateur élève Élève usuário aluno"
                     " ユーザー 生徒 المستخدم الطالب ",
    [HEADING_OTHER] = " firstname lastname givenname familyname surname fullname realname class"
                      " group role vorname nachname klasse gruppe apellido apellidos clase prénom"
                      " classe sobrenome turma 氏名 クラス الصف ",
};

enum heading heading_of(const char *cell)
{
    char word[WORD_SIZE] = " ";
    size_t len = 1;
    for (const char *at = cell; *at != '\0'; at++) {
        if (len + 2 == sizeof(word)) {
            return HEADING_NONE;
        }
        if (strchr(" \r\t-_.:*'", *at) == NULL) {
            word[len++] = (char)tolower((unsigned char)*at);
        }
    }
    word[len] = ' ';
    for (enum heading heading = HEADING_USERS; heading < HEADINGS; heading++) {
        if (strstr(words[heading], word) != NULL) {
            return heading;
        }
    }
    return HEADING_NONE;
}
